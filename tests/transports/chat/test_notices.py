"""Chats show a notice as its text and its link. Each message is posted to the platform's simulator."""

import json
import re

import pytest

from relay.domain.events.operational import NOTICE_TYPE, OPERATIONAL_SOURCE
from relay.extras.testkit.chat import discord, slack, telegram
from tests.transports.chats import BOT, DISCORD, HOOK, SLACK, TELEGRAM, event, message

URL = "https://relay.example/console/dead-letters?endpoint=ep_1&since=1h"
COMMAND = "relay events resend --endpoint _shop_ --type 'a.*' && true"
TEXT = f"shop is failing\n\nRelay retries 3 events. To resend them:\n\n    {COMMAND}"
MARKUP = "# \U0001f680 <!channel> <@U1> <@12> @everyone @ada *bold* _it_ [a](https://a.example) a.example /start"

each_chat = pytest.mark.parametrize("chat", [SLACK, DISCORD, TELEGRAM], ids=lambda each: each.transport)


def post(chat, text=TEXT, url=URL, source=OPERATIONAL_SOURCE, **more):
    """Return the simulator's record of the message, and the request's body."""
    payload = json.dumps({"kind": "endpoint_failing", "text": text, "url": url, **more})
    sent = message(chat, event(payload, "application/json", type=NOTICE_TYPE, source=source))
    body = json.dumps(sent).encode()
    if chat is SLACK:
        response = slack.respond(service := slack.make_service(), "B2", HOOK, body=body, now=0)
    elif chat is TELEGRAM:
        response = telegram.respond(service := telegram.make_service(), (f"bot{BOT}", "sendMessage"), body, 0)
    else:
        call = discord.parse_call(("v10", "webhooks", "4711", HOOK), {"wait": "true"})
        response = discord.respond(service := discord.make_service(), call, body=body, now=0)
    assert response.status == 200, response
    (stored,) = service.messages(None)
    return stored, sent


def entities(sent, kind):
    units = sent["text"].encode("utf-16-le")
    spans = [(2 * each["offset"], 2 * each["length"]) for each in sent["entities"] if each["type"] == kind]
    return [units[start : start + length].decode("utf-16-le") for start, length in spans]


def commands_and_link(chat, sent):
    if chat is DISCORD:
        assert sent["flags"] == 4
        return re.findall("```\n(.*?)\n```", sent["content"], re.DOTALL), sent["content"].split()[-1][1:-1]
    if chat is TELEGRAM:
        assert sent["link_preview_options"] == {"is_disabled": True}
        return entities(sent, "pre"), sent["text"].split()[-1]
    assert (sent["unfurl_links"], sent["mrkdwn"]) == (False, False)
    parts = sent["blocks"][0]["elements"]
    commands = [each["elements"][0]["text"] for each in parts if each["type"] == "rich_text_preformatted"]
    return commands, parts[-1]["elements"][0].get("url")


@each_chat
@pytest.mark.parametrize("filler", ["", "<*\U0001f680" * 1500, "@ada " * 200], ids=["short", "long", "many mentions"])
def test_the_command_and_the_link_are_whole(chat, filler):
    stored, sent = post(chat, TEXT.replace("Relay", f"{filler}Relay"))
    assert stored.text.startswith("shop is failing\n\n")
    assert not re.search(r"endpoint_failing|relay\.notice|[{}]", stored.text)
    assert (commands_and_link(chat, sent), stored.pings) == (([COMMAND], URL), ())


@each_chat
@pytest.mark.parametrize("text", [f"a\n  relay {'x' * 5000}", f"a\n  {COMMAND}\n" * 200], ids=["long", "many"])
def test_a_command_that_does_not_fit_is_omitted(chat, text):
    stored, sent = post(chat, text)
    commands, link = commands_and_link(chat, sent)
    assert (set(commands) - {COMMAND}, link, "…" in stored.text) == (set(), URL, True)


@each_chat
def test_a_notice_without_a_link_is_only_its_text(chat):
    assert post(chat, "All is well", None)[0].text == "All is well"


@each_chat
def test_the_text_mentions_nobody(chat):
    assert post(chat, f"{MARKUP}\n  {MARKUP}")[0].pings == ()


def test_the_text_has_no_formatting_or_links():
    escaped = (
        r"\# 🚀 \<!channel> \<@U1> \<@12> @everyone @ada \*bold\* \_it\_ \[a](https\://a.example) a.example /start"
    )
    assert post(DISCORD, MARKUP, None)[0].text.replace("\N{WORD JOINER}", "") == escaped
    assert entities(post(TELEGRAM, MARKUP)[1], "code")[-3:] == ["[a](https://a.example)", "a.example", "/start"]


@each_chat
@pytest.mark.parametrize("change", [{"source": "key:app"}, {"added": 1}, {"url": "https://a> <!here"}, {"text": " "}])
def test_a_senders_event_and_a_scripts_other_data_are_json(chat, change):
    stored, _ = post(chat, **change)
    assert stored.text.startswith(NOTICE_TYPE)
    assert '"kind": "endpoint_failing"' in stored.text
