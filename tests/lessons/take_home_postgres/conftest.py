from threading import Thread

import pytest

from tests.provider_server import ProviderServer


@pytest.fixture
def providers():
    """Return a running stand-in for Stripe and the warehouse."""
    with ProviderServer() as server:
        Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}).start()
        yield server
        server.shutdown()


@pytest.fixture
def provider_env(providers, tmp_path):
    """Return the environment variables that point the real clients at the stand-in."""
    return {
        "SHOP_NAME": "books",
        "STRIPE_SECRET_KEY": "stand-in",
        "STRIPE_URL": providers.url,
        "XDG_CONFIG_HOME": str(tmp_path),  # Stripe's SDK saves a telemetry ID there.
        "no_proxy": "127.0.0.1",
    }
