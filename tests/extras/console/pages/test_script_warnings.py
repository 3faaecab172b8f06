"""Warnings in the transformation editor."""

from tests.extras.console.pages.script_editor import Editor

CODE = "handler = (w) => ({payload: (5).toLocaleString('en', {style: 'currency', currency: w.payload.currency})})"


async def test_warnings_cover_the_chosen_event_and_the_recent_ones(harness, browser):
    editor = Editor(harness.relay, browser, (await harness.relay.create())["id"])
    for currency in ("SGD", "KRW"):
        await editor.relay.send("POST", "/v1/events", {"type": "order.paid", "currency": currency})
    warnings = " ".join((await editor.submit(code=CODE)).texts("data-warning"))
    assert (warnings.count("SGD"), warnings.count("KRW")) == (1, 1)
