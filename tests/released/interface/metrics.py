"""Metric names, types, labels, label values and histogram buckets, as both processes export them."""

import re
from collections.abc import Iterator

from tests.released.interface.facts import Fact
from tests.released.interface.instance import Relay

_TYPE = re.compile(r"^# TYPE (\S+) (\S+)$", re.MULTILINE)
_SAMPLE = re.compile(r"^([\w:]+)(?:\{(.*)\})? ", re.MULTILINE)
_LABEL = re.compile(r'(\w+)="([^"]*)"')

# Other values of the label `consumer` are endpoint names.
_BUILT_IN_CONSUMERS = {"", "other"}


def collect(relay: Relay) -> Iterator[Fact]:
    for process, url in (("gateway", "/metrics"), ("dispatcher", f"{relay.dispatcher_url}/metrics")):
        yield from exposition_facts(process, relay.http.get(url).raise_for_status().text)


def exposition_facts(process: str, text: str) -> Iterator[Fact]:
    for name, kind in _TYPE.findall(text):
        yield f"{process} {name} type", kind
    for name, label_text in _SAMPLE.findall(text):
        labels = dict(_LABEL.findall(label_text))
        # A new label splits existing series, so the label names are one value.
        yield f"{process} {name} labels", sorted(labels)
        if labels and labels.get("consumer", "") in _BUILT_IN_CONSUMERS:
            series = ",".join(f"{label}={value}" for label, value in sorted(labels.items()))
            yield f"{process} {name}{{{series}}}", True
