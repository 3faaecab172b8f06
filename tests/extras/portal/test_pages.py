"""The portal's pages over HTTP: who can reach them, what they change, and that other people's text stays text."""

import re
from dataclasses import replace
from unittest.mock import Mock
from urllib.parse import parse_qsl

import pytest

from relay.domain.auth.tenants import TenantKind
from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.extras.portal.app import PAGES, create_portal
from relay.store.db import statements
from relay.wording.causes import cause
from tests.extras.console.harness import FORM, Page
from tests.extras.portal.customer import BASE, HOSTILE, JARGON, Customer, customer, new_session
from tests.gateway.api.harness import JSON
from tests.services.failures.disabling import disable
from tests.services.resending.recoveries import finish, outage
from tests.services.resending.replays import pending
from tests.services.scheduling.waiting import replace as replace_event
from tests.support.asgi import call
from tests.support.failing import gone

ROUTES = [(min(route.methods), route.path.replace("{organization}", "acct_org")) for route in PAGES]


async def test_every_page_shows_text_as_text_in_plain_language(harness, organization):
    await harness.send("PATCH", "/v1/tenants/acct_org", {"portal": {"name": HOSTILE}})
    await harness.send("PATCH", "/v1/tenants/ada", {"name": "<x-evil>"})
    ada = await customer(organization, "ada")
    pages = [await ada.open(method, path) for method, path in ROUTES if method == "GET" and not path.endswith(".json")]
    pages.append(Page(await call(ada.app, "GET", BASE)))
    for page in pages:
        assert page.status == 200, page.markup
        assert "x-evil" in page.markup
        assert "<x-evil" not in page.markup
        assert "\u202e" not in page.markup
        assert "k3y" not in page.markup
        assert not JARGON.search(page.text)
        assert "set-cookie" not in page.reply.headers


async def test_delivery_says_that_its_history_is_incomplete(harness, organization):
    ada = await customer(organization, "ada")
    for is_omitted in (False, True):
        await harness.sql("update deliveries set has_omitted_history = $1", is_omitted)
        assert ("data-history-omitted" in (await ada.open("GET", f"{BASE}/deliveries/{{id}}")).markup) is is_omitted


async def test_canceled_event_says_so_and_offers_no_resend(harness, organization):
    ada = await customer(organization, "ada")
    await harness.send("POST", "/v1/receipts/cancel", {"receipt_ids": [ada.ids["events"]]})
    for path in ("deliveries", "events"):
        page = await ada.open("GET", f"{BASE}/{path}/{{id}}")
        assert "event_canceled" in page.values("data-cause")
        assert "/resend" not in page.markup


async def test_only_its_customer_can_follow_the_link_to_a_newer_event(harness, organization):
    bob, ada = await customer(organization, "bob"), await customer(organization, "ada")
    older, newer = await harness.post_event(), await harness.post_event()
    await replace_event(harness, older, newer)
    url, link = f"{BASE}/deliveries/{older['deliveries'][0]['id']}", f"{BASE}/events/{newer['receipt_id']}"
    assert link in (await ada.open("GET", url)).values("href")
    assert (await ada.open("GET", link)).status in (200, 303)
    assert [(await bob.open("GET", each)).status for each in (url, link)] == [404, 404]


async def test_token_reaches_only_its_own_customer(harness, organization):
    ada, bob = await customer(organization, "ada"), await customer(organization, "bob")
    intruder = replace(bob, token=ada.token)
    form = {"url": "https://example.com/taken", "since": "2020-01-01"}
    audited = await harness.count("audit")
    for method, path in [*ROUTES, ("GET", f"{BASE}/deliveries?endpoint={bob.ids['endpoints']}")]:
        if "{id}" in path or "?" in path:
            assert (await intruder.open(method, path, **form)).status == 404, (method, path)
        elif method == "GET":
            markup = (await intruder.open(method, path)).markup
            assert not [each for each in ("bob.example", *bob.ids.values()) if each in markup], path
    assert await harness.count("audit") == audited


async def test_every_page_needs_a_current_token_of_the_organization(harness, organization):
    ada = await customer(organization, "ada")
    await harness.credentials.tenant("acct_other", kind=TenantKind.ORGANIZATION)
    for method, path in ROUTES:
        assert (await ada.open(method, path.replace("acct_org", "acct_other"))).status == 401, path
        assert (await replace(ada, token=organization.secret).open(method, path)).status == 401, path
        anonymous = Page(await call(ada.app, method, ada.path(path)))
        assert anonymous.status == (200 if method == "GET" else 401), path
        assert "ada.example" not in anonymous.markup
    organization.act_in()
    await harness.send("DELETE", "/v1/tenants/ada/portal-sessions")
    assert {(await ada.open(method, path)).status for method, path in ROUTES} == {401}


async def test_read_only_session_sees_only_what_it_can_use(organization):
    ada = await customer(organization, "ada")
    ada.token = (await new_session(organization, read_only=True))["token"]
    links = set()
    for method, path in ROUTES:
        page = await ada.open(method, path)
        assert page.status in ((200, 403) if method == "GET" else (403,)), path
        assert "post" not in page.values("method")
        links.update(page.values("href"))
    assert {(await ada.open("GET", link)).status for link in links} == {200}


async def test_link_signs_in_once_and_only_listed_sites_can_frame(harness, organization):
    app, code = create_portal(harness.api.state.deps), (await new_session(organization))["url"].split("#")[1]
    form = f"code={code}".encode()
    first, second = [await call(app, "POST", f"{BASE}/sign-in", headers=[FORM], body=form) for _ in range(2)]
    assert (first.status, second.status) == (200, 401)
    assert (await Customer(app, first.json()["token"], {}).open("GET", BASE)).status == 200

    async def ancestors(path):
        headers = (await call(app, "GET", path)).headers
        assert "x-frame-options" not in headers
        return headers["content-security-policy"].partition("frame-ancestors ")[2]

    assert await ancestors(BASE) == "'none'"
    await harness.send("PATCH", "/v1/tenants/acct_org", {"portal": {"frame_ancestors": ["https://app.example.com"]}})
    assert await ancestors(BASE) == await ancestors(f"{BASE}/deliveries") == "https://app.example.com"
    for path in ("/portal", "/portal/acct_default", "/portal/\0", f"/portal/{organization.customers['ada']}"):
        assert await ancestors(path) == "'none'"


async def test_text_on_the_brand_color_is_black_or_white(harness, organization):
    app = create_portal(harness.api.state.deps)
    for color, text in (("#ff0", "#000"), ("#777777", "#000"), ("#747474", "#fff"), ("#00f", "#fff")):
        await harness.send("PATCH", f"/v1/tenants/{organization.id}", {"portal": {"color": color}})
        assert f"--on-accent: {text};" in (await call(app, "GET", f"{BASE}/theme.css")).body.decode()


async def test_invalid_input_is_reported_at_its_field(harness, organization):
    ada = await customer(organization, "ada")
    for field, value in (
        ("url", "https://example.com:1/"),
        ("url", "example\0"),
        ("description", "\0"),
        ("event_types", "a*b"),
        ("filter", "{"),
        ("filter", '{"data": {"$nope": 1}}'),
        ("headers", "no colon"),
        ("headers", "Relay-Signature: x"),
    ):
        for path in ("new", "{id}/edit"):
            page = await ada.open("POST", f"{BASE}/endpoints/{path}", **{"url": "https://example.com/", field: value})
            assert page.status == 422
            (message,) = page.texts(f'id="{field}-error"')
            assert "relay" not in message.lower()
    assert (await ada.open("POST", f"{BASE}/endpoints/{{id}}/recover", since="soon")).texts('id="since-error"')
    for path in ("/deliveries?since=soon", "/deliveries?search=%00", "?cursor=x", "/event-types?cursor=x"):
        assert (await ada.open("GET", BASE + path)).status == 400
    assert await harness.count("endpoints") == 1


async def test_forms_warn_about_a_filter_with_an_unreadable_time(organization):
    ada = await customer(organization, "ada")
    form = {"url": "https://ada.example.com/", "filter": '{"time": {"$gte": "12/31/2025"}}'}
    assert (await ada.open("POST", f"{BASE}/endpoints/{{id}}/edit", **form, preview="1")).texts("data-warning")
    added = await ada.save(f"{BASE}/endpoints/new", **form)
    assert (await ada.open("GET", added.location)).texts("data-warning")


async def test_event_page_reports_a_skipped_endpoint(harness, organization):
    ada = await customer(organization, "ada")
    endpoint = await harness.create(when_disabled="skip")
    await harness.send("POST", f"/v1/endpoints/{endpoint['id']}/disable")
    await harness.send("DELETE", f"/v1/endpoints/{ada.ids['endpoints']}")
    event = await harness.post_event()
    assert (await ada.open("GET", f"{BASE}/events/{event['receipt_id']}")).values("data-cause") == ["disabled"]


async def test_customer_manages_an_endpoint(harness, organization):
    ada = await customer(organization, "ada")
    page, api = f"{BASE}/endpoints/{{id}}", f"/v1/endpoints/{ada.ids['endpoints']}"
    form = {
        "url": "https://ada.example.com/",
        "headers": "X-Key: ***",
        "event_types": "a.*, b",
        "filter": '{"type": "b"}',
    }
    assert (await ada.open("POST", f"{page}/edit", **form, preview="1")).texts('role="status"')
    assert (await ada.save(f"{page}/edit", **form)).status == 303
    shown = (await harness.get(api)).json()
    # The URL was not changed, so the endpoint keeps the operator's allowances.
    assert (shown["event_types"], shown["filter"], shown["public_only"]) == (["a.*", "b"], {"type": "b"}, False)

    before = (await harness.get(f"{api}/secret")).json()["secret"]
    assert before not in (await ada.open("GET", page)).markup
    seen = (await ada.open("GET", f"{page}/rotate-secret")).seen
    await ada.open("POST", f"{page}/rotate-secret", seen=seen)
    after = (await harness.get(f"{api}/secret")).json()["secret"]
    assert (await ada.open("POST", f"{page}/rotate-secret", seen=seen)).status == 422
    assert before != after in (await ada.open("POST", f"{page}/reveal-secret")).text

    for action, state in (("pause", "paused"), ("resume", "active")):
        await ada.open("POST", f"{page}/{action}")
        assert (await harness.get(api)).json()["state"] == state
    assert (await ada.open("GET", f"{BASE}/deliveries?status=failed")).states == ["bad"]
    await ada.open("POST", f"{BASE}/deliveries/{{id}}/resend")
    assert (await ada.open("GET", f"{BASE}/deliveries")).states == ["wait"]
    replay = (await ada.open("POST", f"{page}/replay", since="2020-01-01T00:00:00Z")).location.removeprefix(BASE)
    await ada.open("POST", f"{BASE}{replay}/cancel")
    assert (await harness.get(f"/v1{replay}")).json().items() >= {"mode": "missing", "status": "canceled"}.items()

    await ada.open("POST", f"{page}/delete")
    assert (await harness.get(api)).status == 404
    assert (await harness.send("DELETE", f"/v1/receipts/{ada.ids['events']}/payload")).status < 300
    for path in ("/deliveries", "/deliveries/{id}", "/events/{id}"):
        assert (await ada.open("GET", BASE + path)).status == 200


async def test_catalog_shows_an_example_with_its_digits(harness, organization):
    headers, body = [*harness.default_headers, JSON], b'{"example": [1.000000000000000001]}'
    await call(harness.app, "PUT", "/v1/event-types/a", headers=headers, body=body)
    ada = Customer(create_portal(harness.api.state.deps), (await new_session(organization))["token"], {})
    assert b"1.000000000000000001" in (await ada.open("GET", f"{BASE}/event-types/a")).reply.body


async def test_catalog_opens_a_type_with_a_slash(harness, organization):
    await harness.send("PUT", "/v1/event-types/orders/create", {"description": "An order was placed."})
    ada = Customer(create_portal(harness.api.state.deps), (await new_session(organization))["token"], {})
    assert (await ada.open("GET", f"{BASE}/event-types/orders/create")).status == 200


async def test_search_for_a_delivery_id_opens_only_the_customers_own_delivery(organization):
    ada, bob = await customer(organization, "ada"), await customer(organization, "bob")
    search = f"{BASE}/deliveries?search={ada.ids['deliveries']}"
    assert (await ada.open("GET", search)).reply.headers["location"] == ada.path(f"{BASE}/deliveries/{{id}}")
    assert (await bob.open("GET", search)).status == 200


async def test_failing_endpoint_shows_its_cause_backlog_and_next_try(harness, organization):
    ada = await customer(organization, "ada")
    for _ in range(11):  # The failed delivery is no longer among the recent ones.
        await harness.post_event()
    for path in (BASE, f"{BASE}/endpoints/{{id}}"):
        page = await ada.open("GET", path)
        assert page.states[0] == "bad"
        assert set(page.values("data-fact")) == {"since", "cause", "waiting", "next"}
        assert "422" in page.texts('data-fact="cause"')[0]
        assert "11" in page.texts('data-fact="waiting"')[0].split()
        assert "outage" not in page.values("id")
    assert "advice" in page.values("id")
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    assert (await ada.open("GET", BASE)).states == ["good"]


async def test_widespread_failure_is_not_blamed_on_the_customer(harness, organization):
    await harness.send("POST", "/v1/tenants", {"name": "Eve", "uid": "eve"})
    ada, *_ = [await customer(organization, uid) for uid in ("ada", "bob", "eve")]
    for path in ("", "/endpoints/{id}", "/deliveries", "/deliveries/{id}"):
        shown = (await ada.open("GET", BASE + path)).values("id")
        assert ("outage" in shown, "advice" in shown) == (True, False), path


async def test_unrelated_failures_are_not_called_an_outage(harness, organization):
    await harness.send("POST", "/v1/tenants", {"name": "Eve", "uid": "eve"})
    await customer(organization, "bob")
    await harness.sql("update endpoint_state set last_error = 'oauth2_failed'")
    ada, _ = [await customer(organization, uid) for uid in ("ada", "eve")]
    for path in ("", "/endpoints/{id}", "/deliveries", "/deliveries/{id}"):
        assert "outage" not in (await ada.open("GET", BASE + path)).values("id"), path


async def test_delivery_opens_with_the_response(organization):
    page = await (await customer(organization, "ada")).open("GET", f"{BASE}/deliveries/{{id}}")
    assert page.values("data-copy") == ["response", "payload", "response-1", "request-1"]
    assert "x-evil" in page.texts('id="response"')[0]


async def test_new_secret_is_shown_at_once_but_not_to_a_read_only_session(organization):
    ada = await customer(organization, "ada")
    added = await ada.open("POST", f"{BASE}/endpoints/new", url="https://example.com/new")
    assert "whsec_" in (await ada.open("GET", added.location)).texts("data-focus")[0]
    ada.token = (await new_session(organization, read_only=True))["token"]
    assert (await ada.open("GET", added.location)).status == 403


async def test_log_previews_payloads_until_they_are_erased(harness, organization):
    ada = await customer(organization, "ada")
    log, payload = f"{BASE}/deliveries", f"/v1/receipts/{ada.ids['events']}/payload"
    (preview,) = (await ada.open("GET", log)).texts("data-preview")
    assert preview
    assert preview.rpartition(": ")[2] in (await harness.get(payload)).body.decode()
    assert (await ada.open("GET", f"{log}?until=2020-01-01")).is_empty
    await harness.send("DELETE", payload)
    assert (await ada.open("GET", log)).texts("data-preview") == [""]


async def test_form_is_shown_as_its_fields(harness, organization):
    ada = await customer(organization, "ada")
    form = ("content-type", "application/x-www-form-urlencoded")
    headers = [form, ("relay-event-type", "invoice.sent"), *harness.default_headers]
    posted = await call(harness.app, "POST", "/v1/events", headers=headers, body=b"name=%8A%E1rka")
    (delivery,) = (await harness.get(f"/v1/receipts/{posted.json()['receipt_id']}")).json()["deliveries"]
    assert "Šárka" in (await ada.open("GET", f"{BASE}/deliveries/{delivery['id']}")).text


async def test_erased_unsent_delivery_neither_suggests_nor_promises_a_request(harness, organization):
    ada = await customer(organization, "ada")
    receipt = f"/v1/receipts/{(await harness.post_event())['receipt_id']}"
    (delivery,) = (await harness.get(receipt)).json()["deliveries"]
    await harness.send("DELETE", f"{receipt}/payload")
    page = await ada.open("GET", f"{BASE}/deliveries/{delivery['id']}")
    assert page.is_empty
    assert not re.search("arrived|yet", page.text)


async def test_unknown_embedding_option_is_rejected(harness, organization):
    app = create_portal(harness.api.state.deps)
    assert (await call(app, "GET", f"/portal/{organization.id}?without=header,footer")).status == 400


async def test_chart_counts_only_the_customers_own_attempts(harness, organization):
    ada, _ = await customer(organization, "ada"), await customer(organization, "bob")
    await harness.sql(
        "insert into attempt_stats (tenant, endpoint_id, at, seconds, attempts, failed, latencies)"
        " select tenant, id, now() - interval '2 hours', 3600, 9, 2, 9::bigint || array_fill(0::bigint, array[47])"
        " from endpoints"
    )
    page = await ada.open("GET", f"{BASE}/deliveries")
    assert [page.texts(f"key {each}")[0].split()[0] for each in ("succeeded", "failed")] == ["7", "2"]


async def test_recover_enables_the_endpoint_and_sends_what_it_missed(harness, organization):
    ada = await customer(organization, "ada")
    await ada.open("POST", f"{BASE}/recoveries/{{id}}/cancel")
    await harness.send("PATCH", f"/v1/endpoints/{ada.ids['endpoints']}", {"when_disabled": "skip"})
    await harness.post_event()
    await gone(harness)
    await harness.post_event()

    started = await ada.open("POST", f"{BASE}/endpoints/{{id}}/recover")

    shown = await finish(harness, "/v1" + started.location.removeprefix(BASE))
    assert (shown["redriven"], shown["replayed"], shown["endpoints"]["enabled"]) == (3, 0, 1)


async def test_recover_sends_the_backlog_that_a_manual_disabling_ended(harness, organization):
    token = (await new_session(organization))["token"]
    organization.act_in("ada")
    endpoint = await harness.create(when_disabled="skip")
    ada = Customer(create_portal(harness.api.state.deps), token, {})
    path = f"{BASE}/endpoints/{endpoint['id']}"
    backlog = await disable(harness, endpoint, "manual")
    await harness.post_event()
    markup = (await ada.open("GET", path)).markup
    assert ('data-cause="disabled_by_user"' in markup, f"{path}/recover" in markup) == (True, False)
    assert cause("disabled").label in (await ada.open("GET", f"{BASE}/deliveries")).texts("data-note")

    await ada.open("POST", f"{path}/resume")
    assert cause("disabled").label in (await ada.open("GET", f"{BASE}/deliveries")).texts("data-note")
    started = await ada.open("POST", f"{path}/recover")
    await finish(harness, "/v1" + started.location.removeprefix(BASE))
    assert (await pending(harness, endpoint)).keys() == {backlog["receipt_id"]}


async def test_new_subscription_offers_to_send_earlier_events(harness, organization):
    token = (await new_session(organization))["token"]
    organization.act_in("ada")
    endpoint = await harness.create(event_types=["paid"])
    ada = Customer(create_portal(harness.api.state.deps), token, {})
    path = f"{BASE}/endpoints/{endpoint['id']}"
    await ada.open("POST", f"{path}/pause")
    await harness.post_event()
    await harness.send("PATCH", f"/v1/endpoints/{endpoint['id']}", {"event_types": ["invoice.paid"]})
    posted = await ada.open("POST", f"{path}/resume")
    page = await ada.open("GET", posted.location)
    assert await pending(harness, endpoint) == {}
    form = page.markup.partition(f'action="{path}/recover"')[2].partition("</form>")[0]
    fields = dict(re.findall(r'name="(\w+)" value="([^"]*)"', form))
    started = await ada.open("POST", f"{path}/recover", **fields)
    await finish(harness, "/v1" + started.location.removeprefix(BASE))
    assert len(await pending(harness, endpoint)) == 1


@pytest.mark.parametrize("cause", ["failing", "gone"])
async def test_button_after_a_resume_sends_what_was_missed(harness, organization, cause):
    token = (await new_session(organization))["token"]
    organization.act_in("ada")
    endpoint, missed = await outage(harness, cause=cause)
    ada = Customer(create_portal(harness.api.state.deps), token, {})
    path = f"{BASE}/endpoints/{endpoint['id']}"
    page = await ada.open("GET", (await ada.open("POST", f"{path}/resume")).location)
    assert (page.values("data-missing"), f"{path}/recover" in page.values("href")) == (["2"], True)
    started = await ada.open("POST", f"{path}/recover")
    await finish(harness, "/v1" + started.location.removeprefix(BASE))
    page = await ada.open("GET", (await ada.open("POST", f"{path}/resume")).location)
    assert "data-missing" not in page.markup
    assert (await pending(harness, endpoint)).keys() == {each["receipt_id"] for each in missed}


async def test_failed_list_offers_a_resend_of_every_failure(harness, organization):
    ada = await customer(organization, "ada")
    page = await ada.open("GET", f"{BASE}/deliveries?status=failed&type=invoice.*")
    (resend,) = (each for each in page.values("href") if "mode=listed" in each)
    assert (await ada.open("GET", resend)).status == 200
    assert (await ada.open("POST", resend, mode="missing", since="")).status == 422
    assert (await ada.open("POST", resend, mode="failed", since="")).status == 303
    assert await harness.count("replays where mode = 'failed' and since = 'epoch'") == 1
    assert "invoice.*" in (await ada.open("GET", resend)).values("value")
    await ada.open("POST", resend, **dict(parse_qsl(resend.partition("?")[2])))
    assert await harness.count("replays where as_listed and types = '{invoice.*}'") == 1
    assert "data-resend" not in (await ada.open("GET", f"{BASE}/deliveries?status=failed&search=invoice")).markup


async def test_long_pickers_say_so(harness, organization):
    ada = await customer(organization, "ada")
    assert not (await ada.open("GET", f"{BASE}/deliveries")).values("data-cut-off")
    await harness.sql(
        "insert into event_types (tenant, type, description, archived)"
        " select 'acct_org', 't' || n, '', false from generate_series(1, 1000) n"
    )
    organization.act_in("ada")
    for number in range(100):
        await harness.create(name=f"endpoint-{number}")
    assert (await ada.open("GET", f"{BASE}/deliveries")).values("data-cut-off") == ["endpoints", "types"]


async def test_log_filters_by_state_and_marks_tests(organization):
    ada = await customer(organization, "ada")
    await ada.open("POST", BASE + "/endpoints/{id}/test")
    pages = [await ada.open("GET", f"{BASE}/deliveries?status={each}") for each in ("dead", "pending", "canceled", "")]
    assert [ada.ids["deliveries"] in each.markup for each in pages] == [True, False, False, True]
    assert ["data-test>" in each.markup for each in pages] == [False, True, False, True]


async def test_endpoint_says_why_none_of_the_recent_events_reached_it(harness, organization):
    ada = await customer(organization, "ada")
    page = f"{BASE}/endpoints/{{id}}"
    assert "silence" not in (await ada.open("GET", page)).values("id")
    await harness.send("PATCH", ada.path("/v1/endpoints/{id}"), {"event_types": ["invoice.payed"]})
    assert "silence" not in (await ada.open("GET", page)).values("id")
    newest = await harness.post_event()
    await ada.open("POST", f"{page}/test")
    shown = await ada.open("GET", page)
    assert ("silence" in shown.values("id"), "event_types" in shown.values("data-cause")) == (True, True)
    assert f"{BASE}/events/{newest['receipt_id']}" in shown.values("href")


async def test_endpoint_marks_its_archived_types(harness, organization):
    ada = await customer(organization, "ada")
    await harness.send("PATCH", ada.path("/v1/endpoints/{id}"), {"event_types": ["invoice.paid", "invoice.sent"]})
    assert not (await ada.open("GET", f"{BASE}/endpoints/{{id}}")).values("data-archived")
    organization.act_in()
    await harness.send("PUT", "/v1/event-types/invoice.paid", {"archived": True})
    assert (await ada.open("GET", f"{BASE}/endpoints/{{id}}")).values("data-archived") == ["invoice.paid"]


@pytest.mark.parametrize("path", ["", "/deliveries"])
async def test_list_needs_no_statement_per_row(harness, organization, monkeypatch, path):
    ada = await customer(organization, "ada")
    await harness.send("PATCH", ada.path("/v1/endpoints/{id}"), {"event_types": ["other"]})
    bind = Mock(wraps=statements.bind)
    monkeypatch.setattr(statements, "bind", bind)
    counts = []
    for rows in (1, 4):
        for _ in range(rows):
            await harness.post_event()  # It matches no endpoint.
            endpoint = await harness.create(name=f"e{await harness.count('endpoints')}", event_types=["other"])
            await harness.send("POST", f"/v1/endpoints/{endpoint['id']}/test")
        await ada.open("GET", BASE + path)
        bind.reset_mock()
        await ada.open("GET", BASE + path)
        counts.append(bind.call_count)
    assert 0 < counts[0] == counts[1]


async def test_silent_endpoint_explains_an_event_of_its_own_types(harness, organization):
    ada = await customer(organization, "ada")
    page, api = f"{BASE}/endpoints/{{id}}", ada.path("/v1/endpoints/{id}")
    await harness.send("PATCH", api, {"event_types": ["invoice.paid"], "filter": {"data": {"absent": 1}}})
    await harness.post_event()
    await harness.post_event("order.paid")
    shown = await ada.open("GET", page)
    assert ("filter" in shown.values("data-cause"), shown.values("data-remedy")) == (True, ["edit"])


async def test_saved_endpoint_points_out_an_unknown_type(organization):
    ada = await customer(organization, "ada")
    form = {"url": "https://ada.example.com/", "event_types": "invoice.payed a.*"}
    page = await ada.open("GET", (await ada.save(f"{BASE}/endpoints/new", **form)).location)
    assert page.values("data-unlisted") == ["invoice.payed"]
