"""Discord's buttons and polls arrive, and a preview names the parts of a message that do not."""

import json

import pytest

from relay.domain.transformations.script import Script, Transformed
from relay.transports.transformed import TransformedDestination, output_warnings, script_input, with_chat_message
from tests.transports.chats import DISCORD, event, prepared
from tests.transports.samples import ENTROPY, TIMESTAMP

LINK = {"type": 2, "style": 5, "label": "Open", "url": "https://example.com/orders/1042"}
POLL = {"question": {"text": "Refund?"}, "answers": [{"poll_media": {"text": "Yes"}}]}


def row(*buttons):
    return {"components": [{"type": 1, "components": list(buttons)}]}


async def send(output, code="components poll flags"):
    """Return the message, whether its URL enables components, and the number of warnings."""
    claimed, script = event("{}", "application/json"), Script(code)
    given, written = script_input(DISCORD, claimed), Transformed("POST", DISCORD.url, {}, json.dumps(output).encode())
    outcome = await with_chat_message("discord", script, given, written, None)
    target = TransformedDestination(DISCORD, prepared(DISCORD), script, outcome)
    request = target.request(claimed, timestamp=TIMESTAMP, entropy=ENTROPY)
    body = json.loads(request.body)
    assert body.pop("allowed_mentions") == {"parse": []}
    return (
        body,
        request.url.endswith("?wait=true&with_components=true"),
        len(output_warnings("discord", given, outcome)),
    )


@pytest.mark.parametrize(
    ("output", "has_parameter", "warnings"),
    [
        ({"content": "Paid", **row(LINK)}, True, 0),
        (row(LINK), True, 0),
        ({"flags": 32768, "components": [{"type": 10, "content": "Paid"}]}, True, 0),
        ({"poll": POLL}, False, 0),
        ({"content": "Paid", **row(LINK, {"type": 2, "style": 1, "custom_id": "a"})}, False, 1),
    ],
)
async def test_message_is_sent_as_written(output, has_parameter, warnings):
    assert await send(output) == (output, has_parameter, warnings)


@pytest.mark.parametrize(
    "components",
    [
        *(row(LINK | {"url": url}) for url in (None, "", "/a", "https://undefined/a", LINK["url"] + "a" * 512)),
        row(LINK | {"label": " "}),
        row(LINK | {"emoji": "a"}),
        row(),
        row(*[LINK] * 6),
        {"components": [LINK]},
    ],
)
async def test_invalid_button_does_not_cost_the_text(components):
    assert (await send({"content": "Paid", **components}))[1:] == (False, 1)


async def test_long_label_is_truncated():
    body, _, _ = await send(row(LINK | {"label": "a" * 81}))
    assert len(body["components"][0]["components"][0]["label"]) == 80


@pytest.mark.parametrize("output", [{"components": ["api"]}, {"components": [{"type": "db"}]}, {"poll": {"id": 1}}])
async def test_data_with_the_same_name_is_shown_as_json(output):
    body, has_parameter, _ = await send(output)
    assert ("```json" in body["content"], has_parameter) == (True, False)


async def test_fields_that_are_not_sent_get_warnings():
    assert await send({"content": "a", "thread_id": "1", **row(LINK)}, code="") == ({"content": "a"}, False, 2)


async def test_message_that_is_encoded_twice_gets_a_warning():
    assert await send('{"content": "a"}') == ({"content": '{"content": "a"}'}, False, 1)
