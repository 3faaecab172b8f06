"""Test the receiver code snippets. They contain the secret only when it has just been generated."""

from __future__ import annotations

import re

import pytest

from relay.console.pages.endpoints.snippets import BLANK, snippets
from relay.domain.endpoints.config import SignatureProfile
from tests.api.world import ENDPOINTS
from tests.console.world import Browser, ConsoleWorld

PATH = "/console/endpoints"

_SECRET = re.compile(r'id="secret" class="mono" value="([^"]*)"')


@pytest.mark.parametrize("profile", SignatureProfile)
def test_the_snippets_of_a_profile_have_the_secret_that_is_handed_in(profile: SignatureProfile) -> None:
    found = snippets(profile, "whsec_own")
    assert (found == []) == (profile is SignatureProfile.NONE)
    for each in found:
        assert "whsec_own" in each.text
        assert BLANK not in each.text
        assert each.text.count("\n") >= 1


@pytest.mark.parametrize(
    ("profile", "languages", "said"),
    [
        ("relay", ["Python", "Node", "Go", "PHP", "Ruby", "curl"], "v1="),
        ("standard", ["Python", "Node"], "verify("),
        ("stripe", ["Python", "Node"], "headers["),
        ("github", ["Node"], "verifyWithFallback"),
    ],
)
def test_each_profile_has_its_own_lines(profile: str, languages: list[str], said: str) -> None:
    found = snippets(profile)
    assert all(language in each.language for language, each in zip(languages, found, strict=True))
    for each in found:
        assert said.lower() in each.text.lower()
        assert BLANK in each.text


@pytest.mark.parametrize(
    "secret", ["sixteen-or-more'; rm x", 'a"quote-in-a-secret', "back\\slash-secret", "dollar-$secret-x"]
)
def test_a_secret_that_could_end_the_text_around_it_is_left_out(secret: str) -> None:
    for profile in ("relay", "stripe"):
        for each in snippets(profile, secret):
            assert secret not in each.text
            assert BLANK in each.text


async def test_the_secret_stands_in_the_lines_where_it_was_made_alone(world: ConsoleWorld, browser: Browser) -> None:
    await browser.get(f"{PATH}/new")
    made = await browser.post(f"{PATH}/new", {"name": "ledger", "url": "https://example.com/hook"})
    assert made.status == 200, made.text
    found = _SECRET.search(made.markup)
    assert found
    assert made.text.count(found[1]) == len(snippets("relay"))
    (endpoint,) = (await world.relay.get(ENDPOINTS)).json()["data"]
    page = await browser.get(f"{PATH}/{endpoint['id']}")
    assert found[1] not in page.markup
    assert page.text.count("compare_digest(expected, each)") == 1
    assert page.markup.count('class="snippet"') == len(snippets("relay"))


async def test_the_lines_of_a_rotation_have_the_new_secret(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(name="ledger", signature="standard")
    await browser.get(f"{PATH}/{endpoint['id']}/rotate")
    page = await browser.post(f"{PATH}/{endpoint['id']}/rotate", {"seen": '"1"'})
    found = _SECRET.search(page.markup)
    assert found
    assert f'secret = "{found[1]}"' in page.text


async def test_a_chat_has_no_receiver_to_copy(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(name="chat", url="telegram://-1001", secret="123456:" + "A" * 35)
    page = await browser.get(f"{PATH}/{endpoint['id']}")
    assert page.status == 200
    assert 'class="snippet"' not in page.markup
