"""Test the receiver code snippets. They contain the secret only when it has just been generated."""

import re

import pytest

from relay.domain.endpoints.config import SignatureProfile
from relay.extras.ui.snippets import SECRET_PLACEHOLDER, snippets
from tests.extras.console.harness import Browser, ConsoleHarness
from tests.gateway.api.harness import ENDPOINTS

PATH = "/console/endpoints"

_SECRET = re.compile(r'id="secret" class="mono" value="([^"]*)"')


@pytest.mark.parametrize("profile", [each for each in SignatureProfile if each != "ed25519"])
def test_snippets_contain_the_given_secret(profile: SignatureProfile) -> None:
    found = snippets(profile, "whsec_own")
    assert (found == []) == (profile is SignatureProfile.NONE)
    for each in found:
        assert "whsec_own" in each.text
        assert SECRET_PLACEHOLDER not in each.text
        assert each.text.count("\n") >= 1


@pytest.mark.parametrize(
    ("profile", "languages", "expected"),
    [
        ("relay", ["Python", "Node", "Go", "PHP", "Ruby", "curl"], "v1="),
        ("standard", ["Python", "Node"], "verify("),
        ("stripe", ["Python", "Node"], "headers["),
        ("github", ["Node"], "verifyWithFallback"),
    ],
)
def test_each_profile_has_its_own_snippets(profile: str, languages: list[str], expected: str) -> None:
    found = snippets(profile)
    assert all(language in each.language for language, each in zip(languages, found, strict=True))
    for each in found:
        assert expected.lower() in each.text.lower()
        assert SECRET_PLACEHOLDER in each.text


@pytest.mark.parametrize(
    "secret", ["sixteen-or-more'; rm x", 'a"quote-in-a-secret', "back\\slash-secret", "dollar-$secret-x"]
)
def test_secret_that_could_break_quoting_is_omitted(secret: str) -> None:
    for profile in ("relay", "stripe"):
        for each in snippets(profile, secret):
            assert secret not in each.text
            assert SECRET_PLACEHOLDER in each.text


async def test_snippets_contain_secret_only_on_creation(harness: ConsoleHarness, browser: Browser) -> None:
    await browser.get(f"{PATH}/new")
    created = await browser.post(f"{PATH}/new", {"name": "ledger", "url": "https://example.com/hook"})
    assert created.status == 200, created.text
    found = _SECRET.search(created.markup)
    assert found
    assert created.text.count(found[1]) == len(snippets("relay"))
    (endpoint,) = (await harness.relay.get(ENDPOINTS)).json()["data"]
    page = await browser.get(f"{PATH}/{endpoint['id']}")
    assert found[1] not in page.markup
    assert page.text.count("compare_digest(expected, each)") == 1
    assert page.markup.count('<pre id="snippet-') == len(snippets("relay"))


async def test_snippets_contain_new_secret_after_rotation(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger", signature="standard")
    await browser.get(f"{PATH}/{endpoint['id']}/rotate")
    page = await browser.post(f"{PATH}/{endpoint['id']}/rotate", {"seen": '"1"'})
    found = _SECRET.search(page.markup)
    assert found
    assert f'secret = "{found[1]}"' in page.text


async def test_chat_endpoint_has_no_snippets(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="chat", url="telegram://-1001", secret="123456:" + "A" * 35)
    page = await browser.get(f"{PATH}/{endpoint['id']}")
    assert page.status == 200
    assert 'class="snippet"' not in page.markup


async def test_pages_show_only_the_public_half_of_a_key(harness: ConsoleHarness, browser: Browser) -> None:
    await browser.get(f"{PATH}/new")
    form = {"name": "ledger", "url": "https://example.com/hook", "signature": "ed25519"}
    created = await browser.post(f"{PATH}/new", form)
    (endpoint,) = (await harness.relay.get(ENDPOINTS)).json()["data"]
    assert _SECRET.findall(created.markup) == [endpoint["public_key"]]
    for page in (created, await browser.get(f"{PATH}/{endpoint['id']}")):
        assert endpoint["public_key"] in page.text
        assert "whsk_" not in page.markup
