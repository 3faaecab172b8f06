"""Why an event has not arrived, in one sentence, with the time of the next attempt.

Owns the words, but those for what a person does, which depend on where it is read. Pure: works on the JSON of the API.
Invariant: where nothing happens by itself any more, the sentence says what a person has to do; where something does, it
says when.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any, Protocol

from relay.web.story.durations import between, instant_words, read_instant, span
from relay.web.story.limits import PAUSED, gate_words
from relay.web.story.stages import has_no_endpoint, is_missing

Json = Mapping[str, Any]


class Advice(Protocol):
    """What a person does, by the words that stand where the story is read: a command, a button's name."""

    def redrive(self, receipt: Json, consumer: str | None) -> str:
        """To send an event again, to one consumer or (None) to all who have not acked it."""
        ...

    def discard(self, delivery: Json) -> str:
        """To give a dead letter up."""
        ...

    def resume(self, delivery: Json) -> str:
        """To let the endpoint of a delivery go on."""
        ...


def why(receipt: Json, endpoints: Mapping[str, Json], now: datetime, advice: Advice) -> str:
    """The sentence. `endpoints` are those that were looked at, by their ids; `now` is the moment of the look."""
    if receipt["state"] == "closed":
        return _closed(receipt)
    if not receipt["deliveries"]:
        again = advice.redrive(receipt, None)
        return f"It has not arrived because {unrouted(receipt)}: once one does, {again} sends it."
    missing = sorted((each for each in receipt["deliveries"] if is_missing(each)), key=_urgency)
    if not missing:
        return "Everything that it is owed is acked or given up; its receipt is about to close."
    first = missing[0]
    where = f"at {first['consumer']}"
    if len(missing) > 1:
        where = f"at {len(missing)} of {receipt['delivery_count']} consumers ({_kinds(missing)}); {where}"
    return f"It has not arrived {where}: {_cause(receipt, first, endpoints, now, advice)}{_other(missing, first, now)}."


def unrouted(receipt: Json) -> str:
    """Why an event is owed to nobody; an endpoint may have been added since."""
    return f"no endpoint subscribed to {receipt['type']} when it came"


def _closed(receipt: Json) -> str:
    of = receipt["delivery_count"]
    match receipt["outcome"]:
        case "delivered" | "delivered_after_redrive":
            last = max((each["at_ms"] for each in receipt["timeline"] if each["what"] == "acked"), default=0.0)
            who = "its consumer has" if of == 1 else f"all {of} consumers have"
            after = " after a re-drive" if receipt["outcome"] == "delivered_after_redrive" else ""
            return f"It has arrived{after}: {who} acked it, the last {span(last)} after the request."
        case "closed_incomplete":
            given_up = f"{receipt['discarded']} of {max(of, 1)} given up"
            return f"It has not arrived everywhere, and nothing more is sent: {given_up}."
        case outcome:
            return f"Nothing more is sent: its receipt is closed ({outcome})."


def _urgency(delivery: Json) -> int:
    """Dead letters first, then what a person holds, then what waits for anything else."""
    if delivery["status"] == "dead":
        return 0
    if delivery["waiting_for"] == PAUSED:
        return 1
    return 2 if delivery["waiting_for"] else 3


def _kinds(missing: Sequence[Json]) -> str:
    """How many are dead, how many wait for what, and how many are on their way."""
    kinds = Counter(map(_kind, missing))
    return ", ".join(f"{count} {kind}" for kind, count in kinds.items())


def _kind(delivery: Json) -> str:
    if delivery["status"] == "dead":
        return "dead"
    return f"waiting: {delivery['waiting_for']}" if delivery["waiting_for"] else "on the way"


def _cause(receipt: Json, delivery: Json, endpoints: Mapping[str, Json], now: datetime, advice: Advice) -> str:
    error = delivery["last_error"]
    failed = f'attempt {delivery["attempts"]} failed with "{_brief(error)}"' if error and delivery["attempts"] else ""
    match delivery["status"], delivery["waiting_for"]:
        case "dead", _ if has_no_endpoint(delivery):
            return f"its endpoint was removed, so it cannot be sent again; {advice.discard(delivery)} gives it up"
        case "dead", _:
            last = f" after {failed}" if failed else ""
            return (
                f"it is a dead letter at {delivery['boundary']} ({delivery['reason']}){last}, with no next attempt"
                f" until {advice.redrive(receipt, delivery['consumer'])}"
            )
        case "pending", "paused":
            endpoint = endpoints.get(delivery["endpoint_id"], {})
            held = f"disabled ({endpoint['state_reason']})" if endpoint.get("state") == "disabled" else "paused"
            return f"its endpoint is {held}, with no next attempt until {advice.resume(delivery)}"
        case "pending", "retry":
            return f"{failed or 'its last attempt failed'}; {next_attempt(delivery, now)}"
        case "pending", None:
            return f"it is due; {next_attempt(delivery, now)}"
        case "pending", gate:
            before = f"{failed}, and " if failed else ""
            return f"{before}{gate} holds it ({gate_words(gate)}); {next_attempt(delivery, now)}"
        case _, "ack":
            return (
                "its receiver took it and has not acked it yet, and it is sent again if no ack comes in time;"
                f" attempts so far: {delivery['attempts']}"
            )
        case _:
            before = f', after "{_brief(error)}"' if error else ""
            return f"attempt {delivery['attempts']} is under way{before}"


def _brief(text: str, most: int = 80) -> str:
    return text if len(text) <= most else text[: most - 3] + "..."


def next_attempt(delivery: Json, now: datetime) -> str:
    """When that is."""
    if not delivery["next_attempt_at"]:
        return "the next attempt comes as soon as that ends"
    left = between(now, read_instant(delivery["next_attempt_at"]))
    if left <= 0:
        return f"the next attempt has been due since {instant_words(delivery['next_attempt_at'])}"
    return f"the next attempt is at {instant_words(delivery['next_attempt_at'])}, in {span(left)}"


def _other(missing: Sequence[Json], told: Json, now: datetime) -> str:
    """The earliest next attempt of all, where that is another one's."""
    waiting = [each for each in missing if each["next_attempt_at"] and each["status"] == "pending"]
    if not waiting:
        return ""
    earliest = min(waiting, key=lambda each: read_instant(each["next_attempt_at"]))
    if earliest is told:
        return ""
    return f"; at {earliest['consumer']} {next_attempt(earliest, now)}"
