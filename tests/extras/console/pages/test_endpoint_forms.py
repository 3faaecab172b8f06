"""Test the forms that create and edit an endpoint."""

import re
from html import unescape

import pytest

from relay.extras.ui.transformations import TEMPLATES
from relay.transports.registry import DRIVERS
from tests.extras.console.harness import Browser, ConsoleHarness
from tests.extras.console.pages.endpoint_forms import NEW, PATH, URL, edit, form_fields, get_endpoint, only_endpoint
from tests.services.endpoints.editing import destination
from tests.services.endpoints.queue_endpoints import BROKER, FORMS_WITH_A_SECRET_IN_A_URL, password
from tests.support.certificates import ClientCA
from tests.support.servers.pubsub import key_file, key_fragment

HOSTILE = "<script>alert(1)</script>"

_SECRET = re.compile(r'id="secret"[^>]* value="([^"]+)"')


async def test_create_form_accepts_every_api_field(harness: ConsoleHarness, browser: Browser) -> None:
    await browser.get(NEW)
    page = await browser.post(
        NEW,
        {
            "name": "ledger",
            "url": URL,
            "transport": "http",
            "event_types": "invoice.*\norder.paid",
            "rate_per_second": "2.5",
            "burst": "7",
            "max_in_flight": "3",
            "timeout_seconds": "4 s",
            "retry": "own",
            "max_attempts": "5",
            "base_seconds": "1.5 seconds",
            "ack": "explicit",
            "signature": "stripe",
            "headers": "X-Team: billing\nAuthorization: Bearer abc",
            "secret": "a-secret-of-my-own",
        },
    )
    assert page.status == 200
    created = await only_endpoint(harness)
    expected = {
        "name": "ledger",
        "url": URL,
        "transport": "http",
        "event_types": ["invoice.*", "order.paid"],
        "rate_per_second": 2.5,
        "burst": 7,
        "max_in_flight": 3,
        "timeout_seconds": 4.0,
        "retry": {"max_attempts": 5, "base_seconds": 1.5},
        "ack": "explicit",
        "signature": "stripe",
        "headers": {"X-Team": "billing", "Authorization": "***"},
    }
    assert {name: created[name] for name in expected} == expected


async def test_empty_fields_get_the_defaults_shown_as_placeholders(harness: ConsoleHarness, browser: Browser) -> None:
    form = await browser.get(NEW)
    await browser.post(NEW, form_fields(form) | {"name": "ledger", "url": URL})
    created = await only_endpoint(harness)
    assert (created["rate_per_second"], created["burst"], created["event_types"]) == (10.0, 20, ["*"])
    assert (created["retry"], created["timeout_seconds"], created["signature"]) == (None, None, "relay")
    await browser.post(NEW, {"name": "chat", "url": "telegram://42", "secret": f"1:{'a' * 35}"})
    chat = (await harness.relay.get("/v1/endpoints")).json()["data"][0]
    assert (chat["rate_per_second"], chat["burst"], chat["max_in_flight"], chat["signature"]) == (2.0, 3, 1, "none")
    for endpoint, page in ((created, form), (chat, await browser.get(f"{NEW}?transport=telegram"))):
        shown = dict(re.findall(r'name="(\w+)" value="" placeholder="([\d.]+)"', page.markup))
        retry = harness.relay.api.state.deps.limits.retry.with_overrides(endpoint["retry"] or {})
        assert int(shown.pop("max_attempts")) == retry.max_attempts
        assert {name: float(text) for name, text in shown.items()} == {
            name: endpoint[name] for name in ("rate_per_second", "burst", "max_in_flight")
        }


async def test_each_destination_has_only_its_own_fields(browser: Browser) -> None:
    page = await browser.get(f"{NEW}?event_types=stripe.*")
    links = [each for each in page.values("href") if "transport=" in each]
    forms = {each.rpartition("=")[2]: form_fields(await browser.get(each)) for each in links}
    assert (next(iter(forms)), set(forms)) == ("http", set(DRIVERS))
    assert {each["event_types"] for each in forms.values()} == {"stripe.*"}
    telling = {"url", "headers", "secret", "template", "login_username", "aws_role_arn"}
    assert {name: telling & set(forms[name]) for name in ("http", "slack", "telegram", "pull", "sqs", "rabbitmq")} == {
        "http": {"url", "headers", "secret"},
        "slack": {"url", "template"},
        "telegram": {"url", "secret", "template"},
        "pull": set(),
        "sqs": {"url", "secret", "aws_role_arn"},
        "rabbitmq": {"url", "secret", "login_username"},
    }
    assert (await browser.get(f"{NEW}?transport=pigeon")).status == 400


@pytest.mark.parametrize(
    ("transport", "given", "url", "token"),
    [
        ("slack", {"url": "https://hooks.slack.com/services/T01/B02/sesame"}, "slack://T01/B02", "sesame"),
        (
            "discord",
            {"url": "https://discord.com/api/webhooks/7/sesame?thread_id=8"},
            "discord://7?thread_id=8",
            "sesame",
        ),
        ("telegram", {"url": "-10042", "secret": "1:sesame"}, "telegram://-10042", "1:sesame"),
    ],
)
async def test_chat_takes_its_own_address_and_a_template(harness, browser, transport, given, url, token):
    fields = form_fields(await browser.get(f"{NEW}?transport={transport}")) | given | {"template": "fields"}
    rejected = await browser.post(NEW, fields | {"burst": "none"})
    assert (rejected.status, "sesame" in rejected.markup, form_fields(rejected)["template"]) == (422, False, "fields")
    assert (await browser.post(NEW, fields)).status == 303
    created = await only_endpoint(harness)
    assert (created["url"], (await destination(harness.relay, created)).secret.expose()) == (url, token)
    assert created["transformation"]["code"] == TEMPLATES[f"{transport.title()} message"]


@pytest.mark.parametrize("url", ["https://hooks.slack.com/triggers/T01/sesame", "sesame", "https://example.com/sesame"])
async def test_slack_form_rejects_other_urls_without_showing_them(browser: Browser, url: str) -> None:
    page = await browser.post(NEW, form_fields(await browser.get(f"{NEW}?transport=slack")) | {"url": url})
    assert (page.status, 'id="url-error"' in page.markup, "sesame" in page.markup) == (422, True, False)


async def test_durations_are_shown_and_entered_with_units(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(disable_after_seconds=432000, max_age_seconds=90061)
    shown = form_fields(await browser.get(f"{PATH}/{endpoint['id']}/edit"))
    assert (shown["disable_after_seconds"], shown["max_age_seconds"]) == ("5 days", "1 day 1 hour 1 minute 1 second")
    await edit(browser, endpoint, disable_after_seconds="1h 30 Minutes", timeout_seconds="1100ms")
    current = await get_endpoint(harness, endpoint)
    names = ("disable_after_seconds", "timeout_seconds", "max_age_seconds")
    assert [current[name] for name in names] == [5400, 1.1, 90061]


async def test_editing_one_line_keeps_the_other_values(harness: ConsoleHarness, browser: Browser) -> None:
    metadata = {"a=b": " padded ", "note": "two\r\nx=lines"}
    retry = {"base_seconds": 1 / 3, "window_seconds": 90061.5}
    endpoint = await harness.relay.create(metadata=metadata, retry=retry, description="two\nlines")
    shown = form_fields(await browser.get(f"{PATH}/{endpoint['id']}/edit"))
    await edit(browser, endpoint, metadata=shown["metadata"] + "\r\nteam=billing", max_attempts="3")
    current = await get_endpoint(harness, endpoint)
    assert current["metadata"] == metadata | {"team": "billing"}
    assert (current["retry"], current["description"]) == (retry | {"max_attempts": 3}, "two\nlines")


async def test_secret_is_shown_only_on_creation(harness: ConsoleHarness, browser: Browser) -> None:
    await browser.get(NEW)
    page = await browser.post(NEW, {"name": "ledger", "url": URL})
    secret = unescape(_SECRET.findall(page.markup)[0])
    assert secret.startswith("whsec_")
    endpoint = await only_endpoint(harness)
    for path in (f"{PATH}/{endpoint['id']}/edit", f"{PATH}/{endpoint['id']}/rotate"):
        assert secret not in unescape((await browser.get(path)).markup)


async def test_resubmitted_form_creates_one_endpoint(harness: ConsoleHarness, browser: Browser) -> None:
    (once,) = re.findall(r'name="once" value="([^"]+)"', (await browser.get(NEW)).markup)
    assert [(await browser.post(NEW, {"once": once, "url": URL})).status for _ in range(2)] == [200, 409]
    await only_endpoint(harness)


@pytest.mark.parametrize(
    ("fields", "field"),
    [
        ({"name": "a" * 101}, "name"),
        ({"max_age_seconds": "2 months"}, "max_age_seconds"),
        ({"max_age_seconds": "3"}, "max_age_seconds"),
        ({"max_age_seconds": "-1 day"}, "max_age_seconds"),
        ({"url": "http://10.0.0.1/"}, "url"),
        ({"url": ""}, "url"),
        ({"url": "https://ledger.example/?token=***"}, "url"),
        ({"rate_per_second": "many"}, "rate_per_second"),
        ({"rate_per_second": "NaN"}, "rate_per_second"),
        ({"burst": "2.5"}, "burst"),
        ({"burst": "0"}, "burst"),
        ({"max_in_flight": "100000"}, "max_in_flight"),
        ({"timeout_seconds": "1" + "0" * 14 + " s"}, "timeout_seconds"),
        ({"timeout_seconds": "9" * 5000}, "timeout_seconds"),
        ({"event_types": "a;b"}, "event_types"),
        ({"retry": "own"}, "retry"),
        ({"retry": "own", "max_attempts": "0"}, "max_attempts"),
        ({"retry": "patient", "base_seconds": "3s"}, "retry"),
        ({"max_attempts": "3"}, "retry"),
        ({"headers": "no colon"}, "headers"),
        ({"headers": "X-A: 1\nX-A: 2"}, "headers"),
        ({"headers": "Host: elsewhere"}, "headers"),
        ({"secret": "short"}, "secret"),
        ({"transport": "pigeon"}, "transport"),
        ({"signature": "pigeon"}, "signature"),
        ({"ack": "pigeon"}, "ack"),
    ],
)
async def test_invalid_field_shows_error_and_creates_nothing(
    harness: ConsoleHarness, browser: Browser, fields: dict[str, str], field: str
) -> None:
    form = await browser.get(NEW)
    page = await browser.post(NEW, form_fields(form) | {"name": "ledger", "url": URL} | fields)
    assert page.status == 422
    assert f'id="{field}-error"' in page.markup
    assert (await harness.relay.get("/v1/endpoints")).json()["data"] == []


async def test_rejected_form_keeps_input_except_credentials(browser: Browser) -> None:
    await browser.get(NEW)
    page = await browser.post(
        NEW,
        {
            "name": HOSTILE,
            "url": "https://ledger.example/?token=sesame1",
            "burst": "none",
            "secret": "sesame2",
            "headers": "X-Team: billing\nAuthorization: Bearer sesame3",
        },
    )
    assert "sesame" not in page.markup
    assert HOSTILE not in page.markup
    kept = form_fields(page)
    assert (kept["name"], kept["burst"]) == (HOSTILE, "none")
    assert kept["headers"] == "X-Team: billing\nAuthorization"


async def test_redacted_values_must_be_entered_again(harness: ConsoleHarness, browser: Browser) -> None:
    await browser.get(NEW)
    fields = {"name": "ledger", "url": URL + "?token=sesame", "burst": "none", "headers": "Authorization: sesame"}
    kept = form_fields(await browser.post(NEW, fields))
    page = await browser.post(NEW, kept | {"burst": "3"})
    assert page.status == 422
    assert all(f'id="{field}-error"' in page.markup for field in ("url", "headers"))
    assert (await harness.relay.get("/v1/endpoints")).json()["data"] == []


async def test_saving_unchanged_form_changes_nothing(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(
        name="ledger",
        url=URL + "?token=sesame",
        retry={"base_seconds": 0.1, "window_seconds": 1234567.875},
        headers={"Authorization": "Bearer abc", "X-Team": "billing"},
        rate_per_second=0.1,
    )
    page = await edit(browser, endpoint)
    assert (page.status, page.location) == (303, f"{PATH}/{endpoint['id']}?said=endpoint_changed")
    del endpoint["secret"]
    assert await get_endpoint(harness, endpoint) == endpoint | {"warnings": []}


async def test_every_editable_field_can_be_changed(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger", timeout_seconds=3.0, headers={"X-Key": "sesame", "X-B": "b"})
    page = await edit(
        browser,
        endpoint,
        name="books",
        url="https://books.example/hook",
        event_types="a.b",
        rate_per_second="1",
        burst="2",
        max_in_flight="3",
        timeout_seconds="",
        retry="patient",
        ack="explicit",
        signature="github",
        headers="X-Key: ***\nX-C: c",
    )
    assert (page.status, "--scope consume" in page.text) == (200, True)  # Explicit acks need a key.
    expected = {
        "name": "books",
        "url": "https://books.example/hook",
        "event_types": ["a.b"],
        "rate_per_second": 1.0,
        "burst": 2,
        "max_in_flight": 3,
        "timeout_seconds": None,
        "retry": {"preset": "patient"},
        "ack": "explicit",
        "signature": "github",
        "headers": {"X-Key": "***", "X-C": "c"},
    }
    current = await get_endpoint(harness, endpoint)
    assert {name: current[name] for name in expected} == expected
    assert "sesame" in dict((await destination(harness.relay, endpoint)).headers)["X-Key"]


async def test_edit_form_redacts_credentials(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(url=URL + "?token=sesame", headers={"Authorization": "Bearer sesame"})
    page = await browser.get(f"{PATH}/{endpoint['id']}/edit")
    assert form_fields(page)["url"] == URL + "?token=***"
    assert "sesame" not in page.markup


async def test_loser_of_concurrent_edits_sees_current_values(harness: ConsoleHarness) -> None:
    endpoint = await harness.relay.create(name="ledger", burst=5)
    pages = await harness.relay.race_for_endpoints(*(edit(harness.browser(), endpoint, burst=each) for each in "67"))
    first, later = sorted(pages, key=lambda page: page.status)
    assert (first.status, later.status, bool(later.alert)) == (303, 422, True)
    assert form_fields(later)["burst"] == str((await get_endpoint(harness, endpoint))["burst"])


async def test_stale_form_does_not_overwrite_newer_change(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger", burst=5)
    path = f"{PATH}/{endpoint['id']}/edit"
    mine = form_fields(await browser.get(path))
    await harness.relay.send("PATCH", f"/v1/endpoints/{endpoint['id']}", {"burst": 9})
    page = await browser.post(path, mine | {"burst": "6"})
    assert (page.status, form_fields(page)["burst"]) == (422, "9")
    assert page.alert
    assert (await get_endpoint(harness, endpoint))["burst"] == 9


async def test_rejected_edit_keeps_input_and_shows_field_errors(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    page = await edit(browser, endpoint, rate_per_second="", burst="many")
    assert page.status == 422
    assert form_fields(page)["burst"] == "many"
    assert all(f'id="{name}-error"' in page.markup for name in ("rate_per_second", "burst"))


async def test_endpoint_name_is_escaped(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name=HOSTILE)
    page = await browser.get(f"{PATH}/{endpoint['id']}/edit")
    assert form_fields(page)["name"] == HOSTILE
    assert HOSTILE not in page.markup


@pytest.mark.parametrize("url", [URL + "?token={}", URL + "?{}", "https://hooks.slack.com/services/T1/B1/{}"])
async def test_changed_url_token_must_be_entered_again_after_error(
    harness: ConsoleHarness, browser: Browser, url: str
) -> None:
    endpoint = await harness.relay.create(url=url.format("oldsesame"))
    path = f"{PATH}/{endpoint['id']}/edit"
    page = await edit(browser, endpoint, url=url.format("newsesame"), burst="none")
    for _ in range(2):
        assert "sesame" not in page.markup
        page = await browser.post(path, form_fields(page) | {"burst": "3"})
        assert (page.status, 'id="url-error"' in page.markup) == (422, True)
    await browser.post(path, form_fields(page) | {"url": url.format("newsesame")})
    assert (await only_endpoint(harness))["url"] == url.format("newsesame")


async def test_unchanged_url_token_survives_validation_error(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(url=URL + "?token=sesame")
    page = await edit(browser, endpoint, burst="none")
    page = await browser.post(f"{PATH}/{endpoint['id']}/edit", form_fields(page) | {"burst": "3"})
    assert (page.status, (await only_endpoint(harness))["url"]) == (303, URL + "?token=sesame")


@pytest.mark.parametrize(
    "fields",
    [
        {"url": "https://user:sesame@ledger.example/x"},
        {"url": "https://sesame@ledger.example/x"},
        {"url": "telegram://123:sesame"},
        {"url": "Telegram://123:sesame"},
        {"url": "discord://4711/sesame"},
        {"headers": "Proxy-Authorization: sesame"},
        {"headers": "Authorization Bearer sesame"},
        {"headers": "X-Key=sesame"},
    ],
)
async def test_misplaced_credential_is_not_echoed(browser: Browser, fields: dict[str, str]) -> None:
    await browser.get(NEW)
    page = await browser.post(NEW, {"name": "ledger", "url": URL, "burst": "none"} | fields)
    assert (page.status, "sesame" in page.markup) == (422, False)


@pytest.mark.parametrize(
    "url", ["telegram://@channel", "telegram://-100123?thread_id=7", "slack://T1/B2", "https://ledger.example:8443/a@b"]
)
async def test_url_without_credential_is_echoed_unchanged(browser: Browser, url: str) -> None:
    await browser.get(NEW)
    assert form_fields(await browser.post(NEW, {"name": "ledger", "url": url, "burst": "none"}))["url"] == url


@pytest.mark.parametrize("seconds", [1 / 30, 0.1 + 0.2, 2 / 3, 1.0])
async def test_floats_round_trip_through_edit_form(harness: ConsoleHarness, browser: Browser, seconds: float) -> None:
    endpoint = await harness.relay.create(retry={"base_seconds": seconds}, rate_per_second=seconds)
    assert (await edit(browser, endpoint)).status == 303
    current = await get_endpoint(harness, endpoint)
    assert (current["retry"], current["rate_per_second"]) == ({"base_seconds": seconds}, seconds)


async def test_tls_and_oauth2_secrets_are_saved_kept_and_never_displayed(harness, browser, tmp_path):
    client = ClientCA(tmp_path).issue("relay.example.com")
    key = client.key.read_text()
    endpoint = await harness.relay.create()
    values = {
        "client_certificate": key + client.certificate.read_text(),
        "client_key": key,
        "token_url": "https://auth.example.com/token?code=sesame",
        "client_id": "relay",
        "client_secret": "open sesame",
        "success_statuses": "302, 409",
        "metadata": "team=bill\u2028ing",
    }
    rejected = await edit(browser, endpoint, **values | {"token_url": "https://127.0.0.1/token?code=sesame"})
    assert 'id="token_url-error"' in rejected.markup
    assert (await edit(browser, endpoint, **values)).status == 303
    assert (await edit(browser, endpoint, scopes="read write")).status == 303

    pages = [rejected, *[await browser.get(f"{PATH}/{endpoint['id']}{suffix}") for suffix in ("", "/edit")]]
    assert not any(secret in page.markup for page in pages for secret in ("sesame", key.splitlines()[2]))
    loaded = await destination(harness.relay, endpoint)
    assert (loaded.tls.client_key.expose(), loaded.options.success_statuses) == (key, (302, 409))
    assert (loaded.oauth2.token_url, loaded.oauth2.client_secret.expose()) == (values["token_url"], "open sesame")
    assert loaded.oauth2.scopes == ("read", "write")
    assert (await only_endpoint(harness))["metadata"] == {"team": "bill\u2028ing"}


async def test_declared_credential_is_saved_kept_and_never_shown(harness: ConsoleHarness, browser: Browser) -> None:
    fields = form_fields(await browser.get(NEW)) | {"name": "a", "url": BROKER["url"], "login_password": "hunter"}
    page = await browser.post(NEW, fields)
    assert 'id="login_username-error"' in page.markup
    assert ("hunter" in page.markup, form_fields(page)["url"]) == (False, BROKER["url"])
    await browser.post(NEW, fields | {"login_username": "relay"})
    created = await only_endpoint(harness)
    assert not {"headers", "method"} & set(form_fields(await browser.get(f"{PATH}/{created['id']}/edit")))
    assert 'id="login_password-error"' in (await edit(browser, created, login_username="new")).markup
    await edit(browser, created, login_mechanism="SCRAM-SHA-256")
    assert (await only_endpoint(harness))["login"]["mechanism"] == "SCRAM-SHA-256"
    assert await password(harness.relay, created) == "hunter"


async def test_secret_in_a_queues_url_is_not_shown_again(browser: Browser) -> None:
    empty = form_fields(await browser.get(NEW)) | {"name": "a"}
    for fields in FORMS_WITH_A_SECRET_IN_A_URL:
        page = await browser.post(NEW, empty | fields)
        assert (page.status, "hunter" in page.markup) == (422, False), fields


async def test_delay_is_entered_with_a_unit_and_survives_other_edits(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create()
    await edit(browser, endpoint, delay_seconds="2 minutes")
    await edit(browser, endpoint, description="Site builds")
    current = await get_endpoint(harness, endpoint)
    assert (current["delay_seconds"], current["description"]) == (120, "Site builds")


async def test_pasted_key_file_is_saved_and_never_shown(harness, browser):
    fields = form_fields(await browser.get(f"{NEW}?transport=pubsub"))
    # A browser replaces the line breaks of pasted text.
    fields |= {"url": "pubsub://shop/orders", "gcp_service_account_key": key_file().replace("\n", " ")}
    rejected = await browser.post(NEW, fields | {"burst": "none"})
    assert (rejected.status, key_fragment() in rejected.markup) == (422, False)
    created = await browser.post(NEW, fields)
    assert (created.status, key_fragment() in created.markup) == (200, False)
    assert (await only_endpoint(harness))["gcp"] == {"service_account_key": "***", "endpoint_url": None}


async def test_edit_form_shows_a_preset_with_its_limit_and_keeps_both(harness, browser):
    retry = {"preset": "patient", "max_attempts": 3}
    endpoint = await harness.relay.create(url=URL, retry=retry)
    page = await browser.get(f"{PATH}/{endpoint['id']}/edit")
    assert "custom-retry" not in page.markup  # This class hides the limits.
    assert "3 attempts over 5 minutes" in (await browser.get(f"{PATH}/{endpoint['id']}")).text
    for fields, expected in (
        ({"name": "renamed"}, retry),
        ({"max_attempts": "4"}, retry | {"max_attempts": 4}),
        ({"max_attempts": ""}, {"preset": "patient"}),
        ({"retry": "own", "max_attempts": "5"}, retry | {"max_attempts": 5}),
        ({"retry": "svix"}, {"preset": "svix"}),
    ):
        assert (await edit(browser, await get_endpoint(harness, endpoint), **fields)).status in (200, 303)
        assert (await get_endpoint(harness, endpoint))["retry"] == expected
