"""The API's filters, the console's lists and their badges agree on which deliveries failed."""

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.wording.stages import is_failed
from tests.extras.console.pages.endpoint_forms import form_fields
from tests.extras.console.pages.event_list import labels, listed
from tests.services.receipts.diagnosis import Case
from tests.services.resending.replays import replay

STEPS = {
    "claim": lambda case: case.harness.claim(),
    "fail": lambda case: case.fail(delay_seconds=0.0),
    "die": lambda case: case.fail(DeliveryTransition.DEAD_LETTER, dead_reason=DeadReason.EXHAUSTED),
    "receive": lambda case: case.harness.attempt(DeliveryTransition.RECEIVE, OutcomeClass.SUCCESS),
    "ack": lambda case: case.harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS),
    "resend": Case.resend,
    "discard": lambda case: case.call("POST", "/v1/dead-letters/discard", {"consumer": "ledger"}),
    "erase": Case.erase,
}
FAILED = ["fail", "fail claim", "die", "die resend"]


@pytest.mark.parametrize("history", [*FAILED, "", "claim", "fail receive", "fail ack", "die erase", "die discard"])
async def test_every_list_agrees(harness, browser, history):
    case = Case(harness.relay)
    receipt = (await case.start(ack="explicit"))["receipt_id"]
    for step in history.split():
        await STEPS[step](case)
    expected = [receipt] if history in FAILED else []
    endpoint = f"endpoints/{case.endpoint['id']}"
    for path in ("/v1/receipts?state=failed", f"/v1/{endpoint}/deliveries?status=failed"):
        assert [each["receipt_id"] for each in (await harness.relay.get(path)).json()["data"]] == expected
    (delivery,) = (await harness.relay.get(f"/v1/{endpoint}/deliveries")).json()["data"]
    for state, statuses in {"pending": ("pending", "in_flight"), "delivered": ("delivered",)}.items():
        assert len(await harness.relay.pages(f"/v1/receipts?state={state}")) == (delivery["status"] in statuses)
    assert is_failed(delivery) == bool(expected)
    assert listed(await browser.get(f"/console/{endpoint}?status=failed")) == expected
    for path in ("events", endpoint):
        assert labels(await browser.get(f"/console/{path}"))[0].startswith("Failed") == bool(expected)
    label = labels(await browser.get("/console/events"))[0]
    page = await browser.get(f"/console/receipts/{receipt}")
    assert ("Failed, will retry" in page.markup) == label.startswith("Failed, will retry")

    await case.edit(event_types=["other.*"], filter={"data": {"other": True}})
    assert await replay(harness.relay, case.endpoint, "failed") == 0
    assert await replay(harness.relay, case.endpoint, "failed", as_listed=True, types=["other.*"]) == 0
    assert await replay(harness.relay, case.endpoint, "failed", as_listed=True, dry_run=True) == len(expected)
    if not history.endswith("fail claim"):  # That resend waits for the attempt: see test_replays.py.
        assert await replay(harness.relay, case.endpoint, "failed", as_listed=True) == len(expected)


async def test_failed_tab_reaches_behind_a_backlog_and_offers_a_resend(harness, browser):
    case = Case(harness.relay)
    failed = await case.start()
    await case.fail(delay_seconds=600.0)
    for _ in range(3):
        await harness.relay.post_batch(100)
    page = await browser.get(f"/console/endpoints/{case.endpoint['id']}?status=failed")
    assert listed(page) == [failed["receipt_id"]]
    (resend,) = (each for each in page.values("href") if "mode=listed" in each)
    assert (await browser.post(resend.partition("?")[0], form_fields(await browser.get(resend)))).status == 303
    assert await harness.relay.count("replays where as_listed and since = 'epoch'") == 1


async def test_every_list_marks_only_the_test(harness, browser):
    case = Case(harness.relay)
    await case.start()
    await STEPS["die"](case)
    endpoint = f"endpoints/{case.endpoint['id']}"
    await case.call("POST", f"/v1/{endpoint}/test")
    await STEPS["die"](case)
    for path in ("receipts", f"{endpoint}/deliveries"):
        assert [each["test"] for each in await harness.relay.pages(f"/v1/{path}")] == [True, False]
    for path in ("events", endpoint):
        assert (await browser.get(f"/console/{path}")).markup.count("<span data-test>") == 1
