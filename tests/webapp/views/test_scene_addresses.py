"""An address that names another scenario's scene means that scene's run, in every format."""

import re

import pytest

from lessons.authoring import params
from lessons.authoring.address import build_url
from lessons.catalog import contents
from tests.markup import parse_element
from webapp.classroom.plans import locations

OTHER_SCENES = [
    scene
    for chapter in contents.chapters_with_stage()
    for scene in chapter.scenes
    if scene.scenario is not chapter.scenarios[0]
]
RELAY = "scene=break-the-relay"


def read_outcome(response):
    return parse_element(response.text, {"data-testid": "outcome"})["data-status"]


@pytest.mark.sample("outbox#break-the-relay", "redelivery#keep-the-lease-alive", "job-queue#drive-the-queue")
@pytest.mark.parametrize("scene", OTHER_SCENES, ids=lambda scene: f"{scene.scenario.chapter_slug}#{scene.id}")
def test_json_and_plans_have_the_run_of_the_scenes_full_address(app, client, scene):
    chapter, settings = f"/{scene.scenario.chapter_slug}", params.to_query(scene.params)
    query = {"scene": scene.id, "step": "last"}
    expected = client.get(build_url(f"/{scene.scenario.slug}/run.json", settings | query))

    assert expected.status_code == 200
    assert client.get(build_url(f"{chapter}/run.json", query)).json == expected.json
    with app.test_request_context():
        full = locations.resolve(build_url(f"/{scene.scenario.slug}", settings | query))
        short = locations.resolve(build_url(chapter, query))
    assert (short.url, short.step) == (full.url, full.step)


@pytest.mark.parametrize("view", ["page", "embed", "present", "demo"])
def test_every_view_shows_the_scenes_run_without_a_redirect(client, view):
    assert read_outcome(client.get(f"/outbox?{RELAY}&step=last&view={view}")) == "good"


def test_the_page_and_its_stage_show_the_scenes_run(client):
    url = f"/outbox?{RELAY}&step=last"

    assert read_outcome(client.get(url, follow_redirects=True)) == "good"
    assert read_outcome(client.get(url, headers={"HX-Request": "true"})) == "good"


@pytest.mark.parametrize("resource", ["run.txt?steps=1", "stream?pace=0&layout=wide", "run.html?step=last"])
def test_text_streams_and_files_have_the_scenes_run(client, resource):
    def read(url):
        with client.get(url) as response:
            assert response.status_code == 200
            return re.sub(r"\nretry: \d+", "", response.text)  # A stream's delay before reconnecting is random.

    assert read(f"/outbox/{resource}&{RELAY}") == read(f"/outbox/relay-crash/{resource}&crash=none&{RELAY}")


@pytest.mark.parametrize(
    ("query", "meaning"), [("scene=the-problem", ""), (f"ada=alone&{RELAY}", "ada=alone"), ("scene=slow-jobs", "")]
)
def test_a_setting_or_any_other_scene_leaves_the_run_as_it_is(client, query, meaning):
    assert client.get(f"/outbox/run.json?{query}").json == client.get(f"/outbox/run.json?{meaning}").json


def test_a_repeated_field_is_still_rejected(client):
    assert client.get(f"/outbox/run.json?{RELAY}&step=1&step=2").status_code == 400
