import pytest

from webapp.config import load_config


def test_overrides_beat_the_environment_which_beats_defaults(monkeypatch):
    monkeypatch.delenv("QUEUE_LAB_TRUSTED_PROXIES", raising=False)
    assert load_config()["TRUSTED_PROXIES"] == 0

    monkeypatch.setenv("QUEUE_LAB_TRUSTED_PROXIES", "2")
    assert load_config({"TRUSTED_PROXIES": None})["TRUSTED_PROXIES"] == 2
    assert load_config({"TRUSTED_PROXIES": 0})["TRUSTED_PROXIES"] == 0


def test_invalid_environment_variable_is_named(monkeypatch):
    monkeypatch.setenv("QUEUE_LAB_SIMULATION_CPU_S", "0")

    with pytest.raises(ValueError, match="QUEUE_LAB_SIMULATION_CPU_S"):
        load_config()
