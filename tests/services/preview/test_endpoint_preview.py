"""Preview changes to endpoints."""

import pytest

from relay.domain import ids
from relay.services.preview.proposal import Proposal, ProposedEndpoint
from relay.services.preview.turns import PreviewTurns
from relay.web.errors import ErrorCode, ProblemError
from relay.wording.impact import findings
from tests.extras.notices.samples import make_notice
from tests.gateway.api.harness import ENDPOINTS
from tests.services.preview.support import LARGE, add_noise, counts, post, preview, propose, script, succeed
from tests.support.runtime import real_runtime


async def deletion(harness, endpoint):
    stored = await harness.api.state.deps.endpoints.get(endpoint["tenant"], ids.parse(ids.ENDPOINT, endpoint["id"]))
    return ProposedEndpoint(stored, None)


async def test_filter_shows_what_it_removes_and_nothing_is_stored(harness):
    endpoint = await harness.create(name="ledger", event_types=["invoice.*"])
    posted = await post(harness, 1, 2, 3, 4, 100)
    await post(harness, 1, event_type="other")
    tables = ("audit", "secrets", "transformations", "deliveries", "journal", "rule_changes", "portal_usage")
    before = [await harness.count(each) for each in tables], len(harness.recorder.events)

    impact = await preview(harness, endpoint, filter=LARGE, transformation=script("", token="abc"))

    assert counts(impact) == {"checked": 5, "removed": 4}
    assert impact["coverage"]["complete"]
    (finding,) = findings(impact)
    newest_first = sorted((each["receipt_id"] for each in posted[:4]), reverse=True)  # Two can share a millisecond.
    assert [each["receipt_id"] for each in finding.examples] == newest_first[:3]
    assert ([await harness.count(each) for each in tables], len(harness.recorder.events)) == before


@pytest.mark.parametrize("field", ["ammount", "amount.total"])
async def test_misspelled_field_is_named(harness, field):
    endpoint = await harness.create()
    await post(harness, 100)
    impact = await preview(harness, endpoint, filter={"data": {field: {"$gte": 100}}})
    assert field in impact["examples"][0]["reason"]


async def test_no_events_is_not_a_pass(harness):
    impact = await preview(harness, await harness.create(), filter=LARGE)
    assert (counts(impact), impact["coverage"]["complete"]) == ({}, False)


@pytest.mark.parametrize("change", [{"filter": {"data": {"$gte": []}}}, {"transformation": {"code": "("}}, {"typo": 1}])
async def test_invalid_change_gets_the_updates_error(harness, change):
    path = f"{ENDPOINTS}/{(await harness.create())['id']}"
    tried, real = await harness.send("POST", f"{path}/preview", change), await harness.send("PATCH", path, change)
    assert (tried.status, tried.json()["errors"]) == (422, real.json()["errors"])


@pytest.mark.parametrize(
    ("types", "change"),
    [
        (["invoice.paid"], {"filter": LARGE}),
        (["invoice.*"], {"filter": LARGE}),
        (["*"], {"event_types": ["noise"]}),
        (["*"], {"filter": {"type": "noise"}}),
    ],
)
async def test_rare_type_is_found_behind_noise(harness, types, change):
    await post(harness, 1, 2)
    await add_noise(harness)
    assert (await preview(harness, await harness.create(event_types=types), **change))["removed"] == 2


async def test_cut_search_for_types_is_reported_and_still_finds_the_endpoints_events(harness):
    endpoint = await harness.create(event_types=["invoice.*"])
    await post(harness, 1)
    await add_noise(harness)
    await harness.sql("update receipts set type = id::text where type = 'noise'")
    impact = await preview(harness, endpoint, filter=LARGE)
    assert (impact["removed"], impact["coverage"]["complete"]) == (1, False)


async def test_selective_endpoints_own_events_are_sampled(harness):
    endpoint = await harness.create(filter=LARGE)
    await post(harness, 100)
    await harness.post_batch(30)
    impact = await propose(harness, Proposal([await deletion(harness, endpoint)]), events=4)
    assert counts(impact) == {"checked": 4, "removed": 1}


async def test_only_new_failures_count_and_variables_are_masked(harness):
    code = "if (w.payload.amount < w.env.least) throw Error(w.env.token)"
    endpoint = await harness.create(transformation=script(code, least="2", token="private-4f9a1c"))
    await post(harness, 1, 2, 3)

    impact = await preview(harness, endpoint, transformation={"variables": {"least": "3", "token": "private-4f9a1c"}})

    assert counts(impact) == {"checked": 3, "failed": 1}
    assert "4f9a1c" not in str(impact)
    assert counts(await preview(harness, endpoint, description="Harmless")) == {"checked": 3}
    assert counts(await preview(harness, endpoint, transformation=script("w.cancel = true")))["removed"] == 2


async def test_customer_sees_neither_the_providers_error_nor_other_customers_events(harness, organization):
    organization.act_in("bob")
    await post(harness, 1)
    organization.act_in("ada")
    endpoint = await harness.create(filter=LARGE, transformation=script("throw Error('internal-rule')"))
    await post(harness, 1)
    assert "internal-rule" in str(await preview(harness, endpoint, filter=None))
    organization.act_in()
    session = await succeed(harness, "POST", "/v1/tenants/ada/portal-sessions", {})
    harness.default_headers[:] = [("authorization", f"Bearer {session['token']}")]

    impact = await preview(harness, endpoint, filter=None)

    assert counts(impact) == {"checked": 1, "added": 1, "failed": 1}
    assert "internal-rule" not in str(impact)
    refused = await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/preview", {"transformation": script("")})
    assert refused.code == "transformation_forbidden"


@pytest.mark.parametrize("unreadable", ["payload = '', erased_at = now()", "payload = repeat('1', 1100000)::bytea"])
async def test_missing_payload_is_a_gap_only_where_it_matters(harness, unreadable):
    endpoint = await harness.create()
    await post(harness, 100)
    await harness.sql(f"update journal set {unreadable}")  # noqa: S608 - a constant
    await post(harness, 100)

    filtered = await preview(harness, endpoint, filter=LARGE)

    assert (counts(filtered), filtered["coverage"]["complete"]) == ({"checked": 1}, False)
    assert counts(await preview(harness, endpoint, event_types=["other"])) == {"checked": 2, "removed": 2}


async def test_tests_void_events_and_others_notices_are_left_out(harness):
    recipient = await harness.create(event_types=["relay.notice"])
    await post(harness, 1)
    await harness.sql("update receipts set void_at = now(), unrouted_at = null")
    await make_notice(harness, await harness.post_event("relay.notice"))
    endpoint = await harness.create(event_types=["*", "relay.notice"])
    await succeed(harness, "POST", f"{ENDPOINTS}/{endpoint['id']}/test")

    assert counts(await preview(harness, endpoint, event_types=["other"])) == {}
    assert counts(await preview(harness, recipient, event_types=["other"])) == {"checked": 1, "removed": 1}


@pytest.mark.parametrize(
    ("action", "when_disabled", "removed"), [("pause", "skip", 1), ("disable", "hold", 1), ("disable", "skip", 0)]
)
async def test_only_a_skipping_endpoint_loses_nothing(harness, action, when_disabled, removed):
    endpoint = await harness.create(when_disabled=when_disabled)
    await post(harness, 1)
    await succeed(harness, "POST", f"{ENDPOINTS}/{endpoint['id']}/{action}")
    impact = await preview(harness, endpoint, filter=LARGE)
    assert (impact["removed"], impact["coverage"]["complete"]) == (removed, bool(removed))


@pytest.mark.parametrize(
    "change", [{"removed_sources": {"anonymous"}}, {"type_prefixes": {"anonymous": ("invoice.", "bill.")}}]
)
async def test_changed_source_affects_an_unchanged_endpoint(harness, change):
    stored = (await deletion(harness, await harness.create(event_types=["invoice.*"]))).before
    await post(harness, 1)
    impact = await propose(harness, Proposal([ProposedEndpoint(stored, stored.config)], **change))
    assert counts(impact) == {"checked": 1, "removed": 1}


@pytest.mark.parametrize(
    ("limits", "checked"), [({}, [3, 3]), ({"parts": 1}, [3]), ({"seconds": 0}, []), ({"payload_bytes": 70}, [1, 1])]
)
async def test_reaching_a_limit_is_reported(harness, limits, checked):
    proposal = Proposal([await deletion(harness, await harness.create(filter=LARGE)) for _ in range(2)])
    await post(harness, 100, 200, 300)
    impact = await propose(harness, proposal, **limits)
    assert [each["checked"] for each in impact["breakdown"]] == checked
    assert bool(impact["coverage"]["gaps"]) == bool(limits)


async def test_last_of_many_endpoints_gets_a_share_of_the_budget(harness):
    proposal = Proposal([await deletion(harness, await harness.create(filter=LARGE))] * 10)
    await post(harness, *range(100, 120))
    impact = await propose(harness, proposal, payload_bytes=1600)
    assert all(each["removed"] for each in impact["breakdown"])


async def test_failed_repair_of_a_script_is_not_a_pass(harness):
    endpoint = await harness.create(transformation=script("w.payload.a.b"))
    await post(harness, 1)
    for code, is_repaired in (("w.payload.c.d", False), ("", True)):
        impact = await preview(harness, endpoint, transformation=script(code))
        assert (counts(impact), impact["coverage"]["complete"]) == ({"checked": 1}, is_repaired)


async def test_customers_preview_does_not_delay_its_providers(harness, organization):
    organization.act_in("ada")
    endpoint = await harness.create(transport="pull", url=None)
    await post(harness, 1)
    async with harness.api.state.deps.preview_turns.hold(endpoint["tenant"], by_customer=True):
        assert (await preview(harness, endpoint, filter=LARGE))["removed"] == 1
    organization.act_in()
    session = await succeed(harness, "POST", "/v1/tenants/ada/portal-sessions", {})
    harness.default_headers[:] = [("authorization", f"Bearer {session['token']}")]
    async with harness.api.state.deps.preview_turns.hold("acct_org", by_customer=False):
        assert (await preview(harness, endpoint, filter=LARGE))["removed"] == 1


async def test_preview_that_gets_no_turn_is_refused():
    turns = PreviewTurns(real_runtime(), wait_seconds=0)
    async with turns.hold("a", by_customer=True):
        with pytest.raises(ProblemError) as refused:
            async with turns.hold("b", by_customer=True):
                pass
    assert refused.value.problem.code is ErrorCode.RATE_LIMITED
