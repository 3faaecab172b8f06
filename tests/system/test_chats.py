"""Set up and use chat endpoints through the CLI. The testkit receiver stands in for Telegram and Discord."""

from __future__ import annotations

import json
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import httpx
import pytest

from tests.support.installation import (
    TRUSTING_NOBODY,
    Installation,
    Service,
    api,
    eventually,
    post,
)
from tests.support.receiver import Receiver
from tests.system.conftest import Running

WITHIN = 60.0
BOT_SECRET = "AAHdqTcvCH1vGWJxfSeofSAs0K5PALDsaw"
NEW_BOT_SECRET = "BBHdqTcvCH1vGWJxfSeofSAs0K5PALDsaw"
HOOK = "aB3-_xY0aB3-_xY0aB3-_xY0"
TOKENS = (BOT_SECRET, NEW_BOT_SECRET, HOOK)
PINGS = {"title": "@everyone", "body": "@here <@&123456789012345678> <@123456789012345678> [](@everyone)"}


@dataclass(frozen=True, slots=True)
class Desk:
    """A running Relay, with helpers for its CLI, its API and the fake chat platforms."""

    installation: Installation
    up: Service
    receiver: str

    def relay(self, *words: str) -> Any:
        """Run a command that must succeed without printing a token to stderr, and return its JSON."""
        done = self.installation.run(*words, "--json")
        assert done.returncode == 0, done.stderr
        assert not [token for token in TOKENS if token in done.stderr]
        return json.loads(done.stdout)

    def add(self, url: str, token: str, *words: str) -> Any:
        """Add a chat endpoint with the CLI, passing the token in a file."""
        return self.relay("endpoints", "add", url, "--secret-file", str(self.keep(token)), *words)

    def call(self, method, path, body=None):
        """Make an API call that must succeed, and return its JSON."""
        with api(self.up) as client:
            return client.request(method, path, json=body).raise_for_status().json()

    def create(self, url, token, name, event_type):
        """Create a chat endpoint through the API, which is much cheaper than running a command."""
        fields = {"url": url, "transport": url.partition(":")[0], "secret": token, "name": name}
        return self.call("POST", "/v1/endpoints", fields | {"event_types": [event_type]})

    def send(self, event_type, payload):
        return post(self.up, json.dumps(payload).encode(), relay_event_type=event_type).raise_for_status().json()

    def keep(self, token: str) -> Path:
        """Write a token to a file with a trailing newline, as an editor would."""
        file = self.installation.folder / "token.txt"
        file.write_text(f"{token}\n")
        return file

    def page(self, url: str) -> str:
        return httpx.get(url, trust_env=False, verify=TRUSTING_NOBODY, timeout=WITHIN).text

    def said(self, path: str) -> list[Any]:
        """Return the messages that a fake chat has received."""
        data: list[Any] = httpx.get(
            f"{self.receiver}{path}", trust_env=False, verify=TRUSTING_NOBODY, timeout=WITHIN
        ).json()["data"]
        return data

    def tell(self, path: str) -> None:
        """Configure a fake chat's errors or rate limit."""
        assert (
            httpx.post(f"{self.receiver}{path}", trust_env=False, verify=TRUSTING_NOBODY, timeout=WITHIN).status_code
            == 204
        )

    async def receipt(self, receipt: str, outcome: str) -> Any:
        """Wait until the receipt has this outcome, and return it."""

        async def there() -> Any:
            with api(self.up) as client:
                found = client.get(f"/v1/receipts/{receipt}").json()
            return found if found["outcome"] == outcome else None

        return await eventually(there, WITHIN, f"{receipt} is {outcome}")


@pytest.fixture
def desk(running: Running, chat_platform: Receiver) -> Desk:
    return Desk(running.installation, running.gateway, chat_platform.url(""))


async def test_an_event_reaches_both_chats_and_its_receipt_closes(desk: Desk) -> None:
    group = desk.add("telegram://-1001", f"110201543:{BOT_SECRET}", "--name", "ops-chat", "--type", "alert.*")
    channel = desk.add("discord://4711", HOOK, "--name", "ops-channel", "--type", "alert.*")
    assert (group["transport"], channel["transport"]) == ("telegram", "discord")
    payload = desk.installation.folder / "alert.json"
    payload.write_text('{"disk":"full","percent":100.0}')
    accepted = desk.relay("send", "alert.raised", str(payload))
    receipt = await desk.receipt(accepted["receipt_id"], "delivered")
    assert {each["consumer"] for each in receipt["deliveries"]} == {"ops-chat", "ops-channel"}
    laid_out = '{\n  "disk": "full",\n  "percent": 100.0\n}'
    assert [each["text"] for each in desk.said("/telegram/-1001")] == [f"alert.raised\n\n{laid_out}"]
    assert [each["text"] for each in desk.said("/discord/4711")] == [f"alert.raised\n```json\n{laid_out}\n```"]


async def test_no_mention_rings_however_a_message_comes_to_be_sent(desk: Desk) -> None:
    """Covers the first send, a retry, a replay and a test event."""
    endpoint = desk.create("discord://4712", HOOK, "pings", "ping.*")
    desk.tell("/discord/4712?limit=0")
    desk.tell("/discord/4712?error=server_error&times=1")
    accepted = desk.send("ping.sent", PINGS)
    await desk.receipt(accepted["receipt_id"], "delivered")
    tested = desk.call("POST", f"/v1/endpoints/{endpoint['id']}/test")
    await desk.receipt(tested["receipt_id"], "delivered")
    with api(desk.up) as client:
        delivery = accepted["deliveries"][0]["id"]
        assert client.post(f"/v1/deliveries/{delivery}/redrive").status_code == 202
    await eventually(lambda: _three(desk), WITHIN, "three messages")
    assert [each["pings"] for each in desk.said("/discord/4712")] == [[], [], []]


async def _three(desk: Desk) -> bool:
    return len(desk.said("/discord/4712")) == 3


async def test_a_bot_whose_token_is_not_taken_waits_for_a_new_one(desk: Desk) -> None:
    """A re-driven delivery waits, with a reason in the API, until the endpoint is resumed."""
    endpoint = desk.create("telegram://-1002", f"110201543:{BOT_SECRET}", "bills", "bill.*")
    desk.tell("/telegram/-1002?error=unauthorized&times=1")
    accepted = desk.send("bill.due", {})

    async def disabled() -> Any:
        shown = desk.call("GET", f"/v1/endpoints/{endpoint['id']}")
        return shown if shown["state"] == "disabled" else None

    shown = await eventually(disabled, WITHIN, "the endpoint is disabled")
    assert all(part in shown["state_reason"] for part in ("401", "Unauthorized"))
    desk.call("POST", f"/v1/receipts/{accepted['receipt_id']}/redrive", {})
    with api(desk.up) as client:
        (held,) = client.get(f"/v1/receipts/{accepted['receipt_id']}").json()["deliveries"]
    assert (held["status"], held["waiting_for"]) == ("pending", "paused")
    token = f"110201543:{NEW_BOT_SECRET}"
    rotated = desk.relay("endpoints", "rotate-secret", "bills", "--secret-file", str(desk.keep(token)))
    assert (rotated["id"], rotated["secret"]) == (endpoint["id"], "***")
    desk.call("POST", f"/v1/endpoints/{endpoint['id']}/resume")
    await desk.receipt(accepted["receipt_id"], "delivered_after_redrive")
    assert len(desk.said("/telegram/-1002")) == 1


async def test_no_token_is_in_what_relay_shows_counts_or_logs(desk: Desk) -> None:
    made = desk.add("discord://4713", HOOK, "--type", "leak.*", "--name", "leaks")
    assert made["secret"] == "***"
    desk.tell("/discord/4713?error=invalid_token")
    accepted = desk.send("leak.found", {})
    delivery = accepted["deliveries"][0]["id"]
    with api(desk.up) as client:

        async def dead() -> bool:
            return bool(client.get(f"/v1/deliveries/{delivery}").json()["status"] == "dead")

        await eventually(dead, WITHIN, "a dead letter")
        paths = ["/v1/endpoints", f"/v1/endpoints/{made['id']}", f"/v1/endpoints/{made['id']}/deliveries"]
        paths += ["/v1/receipts", f"/v1/deliveries/{delivery}", "/v1/dead-letters", "/metrics", "/openapi.json"]
        answers = [client.get(path) for path in paths]
        refused = client.post("/v1/endpoints", json={"url": "discord://x", "secret": HOOK})
    assert [answer.status_code for answer in answers] == [200] * len(paths)
    assert refused.status_code == 422
    shown = [answer.text for answer in (*answers, refused)]
    shown.append(json.dumps(desk.relay("deliveries", delivery)))
    shown += [desk.page(f"{service.url}/metrics") for service in desk.installation.services]
    shown.append(desk.page(f"{desk.receiver}/received"))
    logs = [service.log.read_text() for service in desk.installation.services]
    assert "leaks" in "".join(shown)
    assert "leaks" in "".join(logs)
    assert not [text for text in (*shown, *logs) if any(token in text for token in TOKENS)]
