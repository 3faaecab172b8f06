"""Set up and use chat endpoints through the CLI. The testkit receiver stands in for the platforms."""

import json
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import httpx
import pytest

from relay.extras.ui.transformations import TEMPLATES
from relay.transports.interface import Platforms
from tests.support.doc_blocks import block
from tests.support.installation import (
    NO_CA_CONTEXT,
    Installation,
    Service,
    api,
    eventually,
    post,
)
from tests.support.servers.receiver import Receiver
from tests.system.conftest import SharedRelay

DEADLINE = 60.0
BOT_SECRET = "AAHdqTcvCH1vGWJxfSeofSAs0K5PALDsaw"
NEW_BOT_SECRET = "BBHdqTcvCH1vGWJxfSeofSAs0K5PALDsaw"
WEBHOOK_TOKEN = "aB3-_xY0aB3-_xY0aB3-_xY0"
TOKENS = (BOT_SECRET, NEW_BOT_SECRET, WEBHOOK_TOKEN)
MENTIONS = {"title": "@everyone", "body": "@here <@&123456789012345678> <@123456789012345678> [](@everyone)"}


@dataclass(frozen=True, slots=True)
class ChatHarness:
    """A running Relay, with helpers for its CLI, its API and the fake chat platforms."""

    installation: Installation
    gateway: Service
    receiver: str

    def relay(self, *args: str) -> Any:
        """Run a command that must succeed without printing a token to stderr, and return its JSON."""
        result = self.installation.run(*args, "--json")
        assert result.returncode == 0, result.stderr
        assert not [token for token in TOKENS if token in result.stderr]
        return json.loads(result.stdout)

    def add(self, url: str, token: str, *args: str) -> Any:
        """Add a chat endpoint with the CLI, passing the token in a file."""
        return self.relay("endpoints", "create", url, "--secret-file", str(self.write_token_file(token)), *args)

    def call(self, method, path, body=None):
        """Make an API call that must succeed, and return its JSON."""
        with api(self.gateway) as client:
            return client.request(method, path, json=body).raise_for_status().json()

    def create(self, url, token, name, event_type):
        """Create a chat endpoint through the API, which is much cheaper than running a command."""
        fields = {"url": url, "transport": url.partition(":")[0], "secret": token, "name": name}
        return self.call("POST", "/v1/endpoints", fields | {"event_types": [event_type]})

    def send(self, event_type, payload):
        return post(self.gateway, json.dumps(payload).encode(), relay_event_type=event_type).raise_for_status().json()

    def write_token_file(self, token: str) -> Path:
        """Write a token to a file with a trailing newline, as an editor would."""
        file = self.installation.directory / "token.txt"
        file.write_text(f"{token}\n")
        return file

    def messages(self, path: str) -> list[Any]:
        """Return the messages that a fake chat has received."""
        data: list[Any] = httpx.get(
            f"{self.receiver}{path}", trust_env=False, verify=NO_CA_CONTEXT, timeout=DEADLINE
        ).json()["data"]
        return data

    def configure_chat(self, path: str) -> None:
        """Configure a fake chat's errors or rate limit."""
        assert (
            httpx.post(f"{self.receiver}{path}", trust_env=False, verify=NO_CA_CONTEXT, timeout=DEADLINE).status_code
            == 204
        )

    async def receipt(self, receipt: str, outcome: str) -> Any:
        """Wait until the receipt has this outcome, and return it."""

        async def closed_receipt() -> Any:
            with api(self.gateway) as client:
                found = client.get(f"/v1/receipts/{receipt}").json()
            return found if found["outcome"] == outcome else None

        return await eventually(closed_receipt, DEADLINE, f"{receipt} is {outcome}")


@pytest.fixture
def harness(running: SharedRelay, chat_platform: Receiver) -> ChatHarness:
    return ChatHarness(running.installation, running.gateway, chat_platform.url(""))


async def test_event_is_delivered_to_telegram_and_discord(harness: ChatHarness) -> None:
    group = harness.add("telegram://-1001", f"110201543:{BOT_SECRET}", "--name", "ops-chat", "--type", "alert.*")
    channel = harness.add("discord://4711", WEBHOOK_TOKEN, "--name", "ops-channel", "--type", "alert.*")
    assert (group["transport"], channel["transport"]) == ("telegram", "discord")
    assert group["secret"] == channel["secret"] == "***"
    payload = harness.installation.directory / "alert.json"
    payload.write_text('{"disk":"full","percent":100.0}')
    accepted = harness.relay("send", "alert.raised", str(payload))
    receipt = await harness.receipt(accepted["receipt_id"], "delivered")
    assert {each["consumer"] for each in receipt["deliveries"]} == {"ops-chat", "ops-channel"}
    formatted = '{\n  "disk": "full",\n  "percent": 100.0\n}'
    assert [each["text"] for each in harness.messages("/telegram/-1001")] == [f"alert.raised\n\n{formatted}"]
    assert [each["text"] for each in harness.messages("/discord/4711")] == [f"alert.raised\n```json\n{formatted}\n```"]


@pytest.mark.parametrize(
    ("url", "token", "chat", "part"),
    [
        ("telegram://-1078", f"110201543:{BOT_SECRET}", "/telegram/-1078", '"text":"<b>telegram</b>\\nname: é'),
        ("discord://4778", WEBHOOK_TOKEN, "/discord/4778", '{"embeds":[{"title":"discord","fields":[{"name":"name"'),
        ("slack://T1/B78", WEBHOOK_TOKEN, "/slack/B78", '{"text":"slack","blocks":[{"type":"header"'),
    ],
)
async def test_chat_gets_the_templates_message_which_equals_its_preview(harness, url, token, chat, part):
    name = url.partition(":")[0]
    path = f"/v1/endpoints/{harness.create(url, token, name, name)['id']}"
    harness.call("PATCH", path, {"transformation": {"code": TEMPLATES[f"{name.title()} message"]}})
    receipt = harness.send(name, {"name": "é <!channel> @everyone", "id": 2**53 + 1})["receipt_id"]
    await harness.receipt(receipt, "delivered")
    (message,) = harness.messages(chat)
    request = harness.call("POST", f"{path}/transformation/test", {"receipt_id": receipt})["request"]
    assert (message["body"], message["pings"]) == (request["body"], [])
    assert part in message["body"]
    assert "9007199254740993" in message["body"]
    assert request["url"].startswith(getattr(Platforms(), name))
    assert not [each for each in TOKENS if each in str(request)]


async def test_discord_template_escapes_markdown_but_not_urls(harness):
    path = f"/v1/endpoints/{harness.create('discord://4779', WEBHOOK_TOKEN, 'escaped', 'escaped')['id']}"
    payload = {"note": r"*a* \[Invoice](https://example.com) https://example.com/a_b[c](d)"}
    sample = {"transformation": {"code": TEMPLATES["Discord message"]}, "type": "escaped", "payload": payload}
    request = harness.call("POST", f"{path}/transformation/test", sample)["request"]
    (field,) = json.loads(request["body"])["embeds"][0]["fields"]
    assert field["value"] == r"\*a\* \\\[Invoice](https://example.com) https://example.com/a_b\[c](d)"


async def test_guides_script_formats_money_and_time(harness):
    code = block("docs/guides/transformations.md", "function handler(webhook) { // For a German reader").text
    path = f"/v1/endpoints/{harness.create('slack://T1/B80', WEBHOOK_TOKEN, 'german', 'german')['id']}"
    payload = {"total_price": "1234.50", "created_at": "2026-10-24T20:30:00-04:00"}
    sample = {"transformation": {"code": code}, "type": "german", "payload": payload}
    request = harness.call("POST", f"{path}/transformation/test", sample)["request"]
    assert json.loads(request["body"]) == {"text": "1.234,50\xa0€ am 25.10.2026, 02:30:00"}


async def test_guides_script_mentions_only_whom_it_names(harness):
    code = block("docs/guides/chats.md", "function handler(webhook) { // For Slack").text
    endpoint = harness.create("slack://T1/B79", WEBHOOK_TOKEN, "guide", "guide")
    harness.call("PATCH", f"/v1/endpoints/{endpoint['id']}", {"transformation": {"code": code}})
    receipt = harness.send("guide", {"name": "<!channel>", "note": "<!here>"})["receipt_id"]
    await harness.receipt(receipt, "delivered")
    (message,) = harness.messages("/slack/B79")
    assert (message["body"], message["pings"]) == ('{"text":"<!here> *&lt;!channel>* paid"}', ["<!here>"])
    tested = harness.call("POST", f"/v1/endpoints/{endpoint['id']}/transformation/test", {"receipt_id": receipt})
    assert tested["request"]["body"] == message["body"]


@pytest.mark.parametrize(
    ("url", "token", "chat"),
    [
        ("telegram://-1077", f"110201543:{BOT_SECRET}", "/telegram/-1077"),
        ("discord://4777", WEBHOOK_TOKEN, "/discord/4777"),
        ("slack://T1/B77", WEBHOOK_TOKEN, "/slack/B77"),
    ],
)
async def test_chat_gets_only_the_scripts_output(harness, url, token, chat):
    name = f"shaped_{url.partition(':')[0]}"
    endpoint = harness.create(url, token, name, name)
    script = {"code": "function handler(w) { delete w.payload.email; return w }"}
    harness.call("PATCH", f"/v1/endpoints/{endpoint['id']}", {"transformation": script})
    await harness.receipt(harness.send(name, {"email": "private", "plan": "gold"})["receipt_id"], "delivered")
    (message,) = harness.messages(chat)
    assert "gold" in message["text"]
    assert "private" not in str(message)


async def test_event_is_delivered_to_slack(harness):
    endpoint = harness.add("slack://T1/B2", WEBHOOK_TOKEN, "--name", "deploys", "--type", "deploy.*")
    assert (endpoint["transport"], endpoint["rate_per_second"]) == ("slack", 1)
    await harness.receipt(harness.send("deploy.done", {})["receipt_id"], "delivered")
    assert [each["text"] for each in harness.messages("/slack/B2")] == ["deploy.done\n\n{}"]


@pytest.mark.slow
async def test_mentions_never_notify_anyone(harness: ChatHarness) -> None:
    """Covers the first send, a retry, a replay and a test event."""
    endpoint = harness.create("discord://4712", WEBHOOK_TOKEN, "pings", "ping.*")
    harness.configure_chat("/discord/4712?limit=0")
    harness.configure_chat("/discord/4712?error=server_error&times=1")
    accepted = harness.send("ping.sent", MENTIONS)
    await harness.receipt(accepted["receipt_id"], "delivered")
    tested = harness.call("POST", f"/v1/endpoints/{endpoint['id']}/test")
    await harness.receipt(tested["receipt_id"], "delivered")
    with api(harness.gateway) as client:
        delivery = accepted["deliveries"][0]["id"]
        assert client.post(f"/v1/deliveries/{delivery}/redrive").status_code == 202
    await eventually(lambda: _has_three_messages(harness), DEADLINE, "three messages")
    assert [each["pings"] for each in harness.messages("/discord/4712")] == [[], [], []]


async def _has_three_messages(harness: ChatHarness) -> bool:
    return len(harness.messages("/discord/4712")) == 3


@pytest.mark.slow
async def test_rejected_token_disables_the_endpoint_until_rotated(harness: ChatHarness) -> None:
    """A re-driven delivery waits, with a reason in the API, until the endpoint is resumed."""
    endpoint = harness.create("telegram://-1002", f"110201543:{BOT_SECRET}", "bills", "bill.*")
    harness.configure_chat("/telegram/-1002?error=unauthorized&times=1")
    accepted = harness.send("bill.due", {})

    async def disabled() -> Any:
        view = harness.call("GET", f"/v1/endpoints/{endpoint['id']}")
        return view if view["state"] == "disabled" else None

    view = await eventually(disabled, DEADLINE, "the endpoint is disabled")
    assert all(part in view["state_reason"] for part in ("401", "Unauthorized"))
    harness.call("POST", f"/v1/receipts/{accepted['receipt_id']}/redrive", {})
    with api(harness.gateway) as client:
        (held,) = client.get(f"/v1/receipts/{accepted['receipt_id']}").json()["deliveries"]
    assert (held["status"], held["waiting_for"]) == ("pending", "paused")
    token = f"110201543:{NEW_BOT_SECRET}"
    rotated = harness.relay(
        "endpoints", "rotate-secret", "bills", "--secret-file", str(harness.write_token_file(token))
    )
    assert (rotated["id"], rotated["secret"]) == (endpoint["id"], "***")
    harness.call("POST", f"/v1/endpoints/{endpoint['id']}/resume")
    await harness.receipt(accepted["receipt_id"], "delivered_after_redrive")
    assert len(harness.messages("/telegram/-1002")) == 1
