"""The names and labels of the Prometheus alerting and recording rules."""

from collections.abc import Iterator

import yaml

from tests.released.interface import checkout
from tests.released.interface.facts import Fact
from tests.released.interface.instance import Relay


def collect(_: Relay) -> Iterator[Fact]:
    for file in checkout.root().glob("ops/prometheus/rules/*.yml"):
        for group in yaml.safe_load(file.read_text(encoding="utf-8"))["groups"]:
            for rule in group["rules"]:
                name = f"alert {rule['alert']}" if "alert" in rule else f"record {rule['record']}"
                yield name, True
                for label, value in rule.get("labels", {}).items():
                    yield f"{name} label {label}={value}", True
