"""Describe a preview's `impact`, which the functions take in its JSON form."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from relay.wording.customers import uid_or

HARMFUL = ("rejected", "removed", "failed")

_ASSUMES = "Relay assumes that"
"""Starts each assumption about a producer's pin, so that `pin_assumptions` can find it."""

ASSUMES_NO_PIN = f"{_ASSUMES} events from before 0.7.0 did not pin the newest version, because their pins are unknown."

_MAX_TYPES = 5

_SENTENCES = {
    "rejected": "Relay would reject {count:,} of the last {current} of type {type}",
    "removed": "{endpoint} would no longer get {count:,} of its last {current}",
    "failed": "The script of {endpoint} would fail on {count:,} of the last {checked}",
    "added": "{endpoint} would also get {count:,} of the last {checked}",
}

_UNREACHED = {
    "filter": "The filter of {endpoint} excludes every checked event of type {types} in the channel {channels}",
    "channels": "{endpoint} would get no events of type {types}, because no checked one has the channel {channels}",
}


@dataclass(frozen=True, slots=True)
class Finding:
    """One kind of effect on one endpoint or event type. `text` has no final punctuation."""

    kind: str
    text: str
    examples: list[Mapping[str, Any]]

    @property
    def is_harmful(self) -> bool:
        return self.kind != "added"

    @property
    def sentence(self) -> str:
        return self.text + (", such as:" if self.examples else ".")


def is_harmful(impact: Mapping[str, Any]) -> bool:
    return any(impact[kind] for kind in HARMFUL) or bool(impact.get("unreached"))


def findings(impact: Mapping[str, Any]) -> list[Finding]:
    """Return the effects, with the harmful ones first."""
    counted = [_finding(impact, part, kind) for kind in _SENTENCES for part in impact["breakdown"] if part[kind]]
    return unreached_findings(impact) + counted


def unreached_findings(impact: Mapping[str, Any]) -> list[Finding]:
    found = []
    for part in impact.get("unreached", ()):  # A server up to 0.6.0 does not report them.
        types, channels = list_names(part["types"]), " or ".join(part["channels"])
        text = _UNREACHED[part["cause"]].format(endpoint=part["endpoint"], types=types, channels=channels)
        found.append(Finding("unreached", text, []))
    return found


def describe_example(example: Mapping[str, Any]) -> str:
    """Give the time, because a producer may since have been fixed. A rejection can be any customer's."""
    tenant = "" if example["endpoint"] else f" in {uid_or(example['tenant'], example.get('tenant_uid'))}"
    return f"{example['event_id']} ({example['type']}{tenant}, {example['received_at'][:19]}Z): {example['reason']}"


def describe_coverage(impact: Mapping[str, Any]) -> str:
    """Say which settings were not tried, how much was checked, and whether nothing was found."""
    return " ".join([*describe_untried(impact), _describe_sample(impact)])


def describe_untried(impact: Mapping[str, Any]) -> list[str]:
    names = impact["coverage"].get("not_tried")  # A server up to 0.6.0 does not report them.
    if not names:
        return []
    text = f"The preview did not try these settings: {', '.join(names)}."
    if "max_age_seconds" in names:
        text += " Waiting deliveries that are older than a new maximum age become dead letters at once."
    return [text]


def _describe_sample(impact: Mapping[str, Any]) -> str:
    if not impact["checked"]:
        return "No events were checked, so the effect of this change is unknown."
    tenants = impact["coverage"]["tenants"]
    checked = f"Checked {count_events(impact['checked'], 'recent ')}"
    checked += f" of {tenants:,} tenants." if tenants > 1 else "."
    if findings(impact):
        return checked
    subjects = {"routing or scripts" if part["endpoint"] else "schemas" for part in impact["breakdown"]}
    found = f"Found no new problem with {', or with '.join(sorted(subjects))}"
    return f"{checked} {found}{', but the result is incomplete' if impact['coverage']['gaps'] else ''}."


def caveats(impact: Mapping[str, Any]) -> list[str]:
    return [*_describe_unlabeled(impact), *impact["coverage"]["gaps"], *impact["assumptions"]]


def assumes_pins(source: str, event_type: str) -> str:
    return (
        f"{_ASSUMES} {source} now pins the schema of every {event_type} event, as it did for its latest ones. "
        "A program that still sends the earlier payloads without a pin will get 422."
    )


def pin_assumptions(impact: Mapping[str, Any]) -> list[str]:
    """Return the assumptions that can hide rejections if they are wrong."""
    return [text for text in impact["assumptions"] if text.startswith(_ASSUMES)]


def predates_channels(impact: Mapping[str, Any]) -> bool:
    """Return whether the only harm is to events without channels, and newer events of each type have them."""
    if impact.get("unreached"):
        return False
    count = sum(each["removed"] for each in impact["unlabeled"])
    return 0 < count == sum(impact[kind] for kind in HARMFUL) and not _still_unlabeled(impact)


def _still_unlabeled(impact: Mapping[str, Any]) -> list[str]:
    """Return the types whose newest event has no channels. A bulk preview lists a type once for each endpoint."""
    labeled = dict(sorted((each["type"], each["last_labeled_at"] or "") for each in impact["unlabeled"]))
    return sorted({each["type"] for each in impact["unlabeled"] if each["last_at"] >= labeled[each["type"]]})


def _describe_unlabeled(impact: Mapping[str, Any]) -> list[str]:
    if not (parts := impact["unlabeled"]):
        return []
    count, last = count_events(sum(each["removed"] for each in parts)), max(each["last_at"] for each in parts)
    found = f"The sample has {count} without channels, the newest from {last}."
    found += " An endpoint with channels would no longer get such events."
    if types := _still_unlabeled(impact):
        return [f"{found} First label the events of type {list_names(types)}."]
    return [f"{found} Each type has newer events with channels, so this is safe if every producer now sets them."]


def list_names(names: Sequence[str], limit: int = _MAX_TYPES) -> str:
    more = f" and {len(names) - limit} more" if len(names) > limit else ""
    return ", ".join(names[:limit]) + more


def count_events(count: int, adjective: str = "") -> str:
    return f"{count:,} {adjective}event{'' if count == 1 else 's'}"


def _finding(impact: Mapping[str, Any], part: Mapping[str, Any], kind: str) -> Finding:
    totals = {name: count_events(part[name]) for name in ("current", "checked")}
    examples = [
        each
        for each in impact["examples"]
        if (each["kind"], each["endpoint"]) == (kind, part["endpoint"]) and part["type"] in (None, each["type"])
    ]
    return Finding(kind, _SENTENCES[kind].format_map({**part, **totals, "count": part[kind]}), examples)
