"""Error codes with their statuses and `type` links."""

import re
from collections.abc import Iterator

from tests.released.interface.checkout import reference_rows
from tests.released.interface.facts import Fact, json_paths
from tests.released.interface.instance import Relay


def collect(relay: Relay) -> Iterator[Fact]:
    anchors = set(re.findall(r'\bid="([^"]+)"', relay.http.get("/docs").text))
    for code, status, *_ in reference_rows("idempotency_key_reused"):
        if status.isdigit():
            yield f"{code} status", int(status)
            yield f"{code} has an anchor in /docs", code in anchors
    for _, example in json_paths(relay.openapi["paths"]):
        if isinstance(example, dict) and all(isinstance(example.get(key), str) for key in ("code", "type")):
            yield f"{example['code']} status", example["status"]
            yield f"{example['code']} type", example["type"]
