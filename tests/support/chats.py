"""Send to the receiver's fakes of the chat platforms, and count what a dispatcher did."""

from typing import Any

import httpx

from relay.domain.telemetry.events import AttemptsRecorded, ReceiptsClosed
from relay.transports.interface import Platforms
from tests.support.dispatching import DispatchHarness
from tests.support.servers.receiver import Receiver

BOT = "110201543:AAHdqTcvCH1vGWJxfSeofSAs0K5PALDsaw"
HOOK = "aB3-_xY0aB3-_xY0aB3-_xY0"
GROUP = "telegram://-1001234567890"
TELEGRAM, DISCORD = (GROUP, BOT), ("discord://4711", HOOK)


def platforms(receiver: Receiver) -> Platforms:
    """Return platform URLs that point at the receiver's fakes."""
    return Platforms(telegram=receiver.url(""), discord=receiver.url("/api"), slack=receiver.url(""))


# Without `verify=False`, httpx loads the CA bundle for each request, even over plain HTTP.
PLAIN_HTTP = {"trust_env": False, "verify": False}


def configure_chat(receiver: Receiver, path: str) -> None:
    """Configure a fake chat's errors or rate limit."""
    assert httpx.post(receiver.url(path), **PLAIN_HTTP).status_code == 204


def chat_messages(receiver: Receiver, path: str) -> list[Any]:
    """Return the messages that a fake chat has accepted."""
    data: list[Any] = httpx.get(receiver.url(path), **PLAIN_HTTP).json()["data"]
    return data


def closed(harness: DispatchHarness) -> int:
    return sum(each.count for each in harness.emitted(ReceiptsClosed))


def attempts(harness: DispatchHarness) -> int:
    return sum(len(each.attempts) for each in harness.emitted(AttemptsRecorded))
