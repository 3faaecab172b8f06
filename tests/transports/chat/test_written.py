"""A script's output in the platform's own format is the message."""

import asyncio
import json
from contextlib import closing
from html import unescape
from urllib.parse import unquote

import pytest

from relay.domain.transformations.script import Script, ScriptFailure, ScriptResult, Transformed
from relay.transports.transformed import TransformedDestination, script_input, with_chat_message
from tests.support.deliveries import changed
from tests.transports.chats import DISCORD, SLACK, TELEGRAM, event, message, prepared
from tests.transports.samples import ENTROPY, TIMESTAMP

JOINER = "\N{WORD JOINER}"
CHAT_ID = {"chat_id": -1001234567890}
NO_MENTIONS = {"allowed_mentions": {"parse": []}}
EVERYONE = {"allowed_mentions": {"parse": ["everyone"]}}


def sent(destination, output, *, code="", payload=None, **variables):
    """Return the body that is sent, or the failure, if `code` turns `payload` into `output` or `output(payload)`."""
    claimed, script = event(json.dumps(payload), "application/json"), Script(code, variables)

    async def run(given):
        value = output(json.loads(given.payload)) if callable(output) else output
        return ScriptResult(Transformed("POST", destination.url, {}, json.dumps(value).encode()))

    async def transform(given):
        return await with_chat_message(destination.transport, script, given, (await run(given)).outcome, run)

    with closing(asyncio.new_event_loop()) as loop:
        outcome = loop.run_until_complete(transform(script_input(destination, claimed)))
    if isinstance(outcome, ScriptFailure):
        return outcome
    target = TransformedDestination(destination, prepared(destination), script, outcome)
    return json.loads(target.request(claimed, timestamp=TIMESTAMP, entropy=ENTROPY).body)


def section(text):
    return {"type": "section", "text": {"type": "mrkdwn", "text": text}}


@pytest.mark.parametrize(
    ("destination", "output", "added"),
    [
        (SLACK, {"text": "*jo* paid <https://a.example/@here|invoice> <!date^1^{date}|then>", "mrkdwn": True}, {}),
        (SLACK, {"blocks": [section("a@here.example")], "attachments": [{"text": "b", "ts": 1}]}, {}),
        (DISCORD, {"content": "**a**", "username": "Billing"}, NO_MENTIONS),
        (DISCORD, {"embeds": [{"title": "a", "color": 255}], **EVERYONE}, {}),
        (TELEGRAM, {"text": "<b>a</b> @ada", "parse_mode": "HTML"}, CHAT_ID),
    ],
)
def test_message_is_sent_as_written(destination, output, added):
    assert sent(destination, output, code=json.dumps(output)) == output | added


def test_string_is_the_text_and_half_a_character_is_replaced():
    assert sent(SLACK, "a\ud83d") == {"text": "a\ufffd"}
    assert sent(DISCORD, "a") == {"content": "a", **NO_MENTIONS}


@pytest.mark.parametrize("destination", [SLACK, TELEGRAM])
@pytest.mark.parametrize(
    "output", [{"text": "a", "id": 1}, {"text": 1}, {"text": ""}, {"text": None}, ["a"], {"blocks": ["a" * 300_000]}]
)
def test_other_output_is_shown_like_a_payload(destination, output):
    assert sent(destination, output) == message(destination, event(json.dumps(output), "application/json"))


def test_unchanged_payload_is_a_message_only_if_the_script_names_its_content():
    payload = {"text": "a"}
    assert sent(SLACK, payload, payload=payload) == message(SLACK, event(json.dumps(payload), "application/json"))
    assert sent(SLACK, payload, payload=payload, code="w.payload = {text: w.payload.text}") == payload


@pytest.mark.parametrize(
    ("destination", "thread", "output", "body"),
    [
        (SLACK, "1.000001", {"text": "a", "channel": "#b", "thread_ts": "2.0"}, {"text": "a", "thread_ts": "1.000001"}),
        (DISCORD, "7", {"content": "a", "thread_id": "8", "thread_name": "b"}, {"content": "a", **NO_MENTIONS}),
        (
            TELEGRAM,
            "7",
            {"text": "a", "chat_id": 1, "message_thread_id": 8, "reply_parameters": {"chat_id": 1}},
            {"text": "a", "message_thread_id": 7, **CHAT_ID},
        ),
    ],
)
def test_script_cannot_choose_the_recipient(destination, thread, output, body):
    destination = changed(destination, url=f"{destination.url}?thread_id={thread}")
    assert sent(destination, output, code=json.dumps(output)) == body


@pytest.mark.parametrize("asks", [False, True])
@pytest.mark.parametrize(
    ("text", "disarmed"),
    [
        *((f"<{each}>", f"&lt;{each}>") for each in ("!channel", "!HERE|here", "!everyone", "!subteam^S1", "@U1")),
        *((each, each.replace("@", f"@{JOINER}")) for each in ("a\n@here", "_@channel_", "<@everyone>")),
    ],
)
def test_slack_disarms_an_events_mention_even_if_the_script_has_it_elsewhere(text, disarmed, asks):
    def everywhere(text):
        return {"text": text, "blocks": [section(text)], "attachments": [{"fields": [{"value": text}]}]}

    assert sent(SLACK, lambda event: everywhere(event["a"][0]), payload={"a": [text]}, code=text * asks) == everywhere(
        disarmed
    )


@pytest.mark.parametrize("code", ["", "if (urgent) '<!channel>'"])
@pytest.mark.parametrize(
    ("payload", "script"),
    [
        (["<!chan", "nel>"], "".join),
        (["<!", "channel>"], "".join),
        (["<", "!channel>"], "".join),
        ("\n<!CHANNEL>", lambda text: text.lower().strip()),
        ("<!<b>channel>", lambda text: text.replace("<b>", "")),
        ("%3C%21channel%3E", unquote),
        ("%3C!channel%3E", unquote),
        ("&lt;!channel&gt;", unescape),
        (r'"\u003c\u0021channel>"', json.loads),
    ],
)
def test_slack_disarms_a_mention_that_is_assembled_or_decoded(payload, script, code):
    assert sent(SLACK, script, payload=payload, code=code) == {"text": "&lt;!channel>"}


def test_repeating_the_events_mention_does_not_make_it_the_scripts():
    assert sent(SLACK, lambda text: text * 2, payload="<!here>", code="<!here>") == {"text": "&lt;!here>" * 2}


def test_event_cannot_silence_the_scripts_mention():
    payload = {"title": "<!here> <@U1>", "unused": "<!here> <!here>"}
    body = sent(SLACK, lambda event: f"<!here> {event['title']}", payload=payload, code="<!here> <@U2>")
    assert body == {"text": "<!here> <!here> &lt;@U1>"}


def test_script_can_choose_its_mention_by_text_that_resembles_one():
    people = {"@ada": "@ada_l", "ada@ada_l.example": "@ada_l"}
    for name in people:
        assert sent(TELEGRAM, people.get, payload=name, code="@ada_l") == {"text": "@ada_l", **CHAT_ID}
    assert sent(SLACK, {"Help!!": "<!here>"}.get, payload="Help!!", code="<!here>") == {"text": "<!here>"}


@pytest.mark.parametrize(
    ("script", "is_parsed"),
    [
        (lambda text: {"blocks": [section(text)]}, True),
        (lambda text: {"text": text, "link_names": True}, True),
        (lambda text: {"text": text, "parse": "full"}, True),
        (lambda text: {"text": text}, False),
        (lambda text: {"blocks": [{"text": {"type": "mrkdwn", "text": text, "verbatim": True}}]}, False),
    ],
    ids=["block", "link_names", "parse", "text", "verbatim"],
)
def test_slack_disarms_a_groups_handle_where_slack_would_find_it(script, is_parsed):
    text, code = "{}ops-us a@b.example https://a.example/?to=@ada", "@ops-eu link_names parse"
    body = sent(SLACK, lambda event: script(f"@ops-eu {event}"), payload=text.format("@"), code=code)
    assert body == script("@ops-eu " + text.format("@" + JOINER * is_parsed))


def test_telegram_disarms_an_events_link_to_a_user():
    def script(text):
        return {"text": f"[a](tg://user?id=1) [b]({text})", "parse_mode": "Markdown"}

    body = sent(TELEGRAM, script, payload="tg://user?id=2", code="parse_mode tg://user?id=1")
    assert body == script(f"t{JOINER}g://user?id=2") | CHAT_ID


@pytest.mark.parametrize(
    ("destination", "script", "limit"),
    [
        (SLACK, lambda n: {"blocks": [section("a")] * n}, 50),
        (SLACK, lambda n: {"attachments": [{"text": "a"}] * n}, 100),
        (SLACK, lambda n: {"blocks": [{"type": "section", "fields": [section("a")["text"]] * n}]}, 10),
        (DISCORD, lambda n: {"embeds": [{"title": "a"}] * n}, 10),
        (DISCORD, lambda n: {"embeds": [{"fields": [{"name": "a", "value": "b"}] * n}]}, 25),
        (DISCORD, lambda n: {"embeds": [{"description": "a" * 5000, "url": "a"}, {"footer": {"text": "a" * n}}]}, 1904),
        (TELEGRAM, lambda n: {"text": f"<b>{'&lt;' * n}</b>", "parse_mode": "HTML"}, 4096),
        (TELEGRAM, lambda n: {"text": f"*[{'a' * n}](https://a.example)*", "parse_mode": "MarkdownV2"}, 4096),
    ],
    ids=["blocks", "attachments", "section", "embeds", "fields", "total", "html", "markdown"],
)
def test_script_fails_if_its_message_cannot_be_cut_to_fit(destination, script, limit):
    assert isinstance(sent(destination, script, payload=limit, code="parse_mode"), dict)
    assert sent(destination, script, payload=limit + 1, code="parse_mode").kind == "invalid_output"


def test_slack_keeps_the_scripts_mentions():
    assert sent(SLACK, "<@U1> <!here>", payload="U1", code="`<@${id}>`", WHO="<!here>") == {"text": "<@U1> <!here>"}


def test_slack_broadcasts_in_rich_text_only_for_the_script():
    output = {"blocks": [{"type": "rich_text", "elements": [{"type": "broadcast", "range": "here"}]}]}
    assert sent(SLACK, output, code=json.dumps(output)) == output
    (block,) = sent(SLACK, output, payload=[output], code=json.dumps(output))["blocks"]
    assert block["elements"] == [{"type": "text", "text": f"@{JOINER}here"}]


@pytest.mark.parametrize("code", ["", "// allowed_mentions"])
def test_event_cannot_allow_discord_mentions(code):
    output = {"content": "@everyone", "tts": True, **EVERYONE}
    assert sent(DISCORD, output, payload={"data": output}, code=code) == {"content": "@everyone", **NO_MENTIONS}


def test_telegram_disarms_an_events_mention_with_or_without_markup():
    output = {"text": "😀 @ada_l", "parse_mode": "HTML"}
    code = {"entities": [{"type": "code", "offset": 3, "length": 6}]}
    assert sent(TELEGRAM, output, payload=[output]) == {"text": output["text"], **code, **CHAT_ID}

    def markdown(name):
        return {"text": name.replace("_", r"\_"), "parse_mode": "MarkdownV2"}

    assert sent(TELEGRAM, markdown, payload="@ada_l", code="@ parse_mode")["text"] == rf"@{JOINER}ada\_l"


def test_long_text_is_truncated_to_the_limit_of_its_field():
    long = "a" * 5000
    header = {"type": "header", "text": {"type": "plain_text", "text": long}}
    blocks = sent(SLACK, {"blocks": [header, section(long) | {"fields": [section(long)["text"]]}]})["blocks"]
    assert [len(each["text"]) for each in (blocks[0]["text"], blocks[1]["text"], *blocks[1]["fields"])] == [
        150,
        3000,
        2000,
    ]
    body = sent(DISCORD, {"content": long, "embeds": [{"fields": [{"name": "n", "value": long}]}]})
    assert (body["content"], len(body["embeds"][0]["fields"][0]["value"])) == ("a" * 1999 + "…", 1024)
    entities = [{"type": "bold", "offset": offset, "length": 500} for offset in (4000, 4500)]
    body = sent(TELEGRAM, {"text": long, "entities": entities}, code="entities")
    assert (len(body["text"]), body["entities"]) == (4096, [{"type": "bold", "offset": 4000, "length": 96}])


@pytest.mark.parametrize("script", [str, lambda text: {"text": text}])
def test_huge_text_is_still_a_message(script):
    assert sent(SLACK, script("a" * 300_000)) == {"text": "a" * 39_999 + "…"}


def test_truncation_creates_no_mention():
    (block,) = sent(SLACK, {"blocks": [section("a" * 2993 + " @hereafter")]}, code="@")["blocks"]
    assert block["text"]["text"].endswith("a …")
