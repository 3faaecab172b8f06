"""Preview a bulk update on a sample of its endpoints, and add up the results."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from http import HTTPStatus
from typing import Any

from relay.api_client import ApiError
from relay.cli.api.bulk_update import BulkUpdate, Target
from relay.cli.output.impact import fetch_preview
from relay.command_errors import CommandFailed
from relay.domain.endpoints import retry_changes
from relay.wording.impact import HARMFUL

MAX_ENDPOINTS = 50
MAX_SECONDS = 15
_MAX_PASSES = 10


@dataclass(slots=True)
class BulkPreview:
    """The results for a sample of `total` endpoints. `error` says why the preview stopped early."""

    total: int
    impacts: dict[Target, dict[str, Any]] = field(default_factory=dict)
    invalid: dict[Target, str] = field(default_factory=dict)
    error: str | None = None

    @property
    def coverage(self) -> str:
        return f"The preview covered {len(self.impacts):,} of {self.total:,} endpoints."

    def impact(self, name_customer: Callable[[str], str] = str) -> dict[str, Any]:
        """Return one `impact`, with the most harmed endpoints first. Their names include their customers.

        `name_customer` turns a customer's ID into its name in text. JSON has the ID.
        """
        impacts = self.impacts.values()
        is_whole = len(impacts) == self.total
        tenants = [target.tenant for target, each in self.impacts.items() if each["checked"]]
        gaps = self._gaps(name_customer)
        assumptions = [text for each in impacts for text in each["assumptions"]]
        not_tried = {name for impact in impacts for name in impact["coverage"].get("not_tried", ())}
        if 0 < len(tenants) < len(impacts):
            gaps.insert(0, f"No events were checked for {len(impacts) - len(tenants):,} of the previewed endpoints.")
        if len(set(tenants)) < len(tenants):
            assumptions.append("An event counts once for each endpoint that it was tried on.")
        return {
            **{name: sum(each[name] for each in impacts) for name in ("checked", "added", *HARMFUL)},
            "examples": self._labeled("examples", name_customer),
            "breakdown": sorted(self._labeled("breakdown", name_customer), key=_severity, reverse=True),
            "unlabeled": [part for each in impacts for part in each["unlabeled"]],
            "unreached": self._labeled("unreached", name_customer),
            "coverage": {
                "tenants": len(set(tenants)),
                "endpoints": len(impacts),
                "since": min(filter(None, (each["coverage"]["since"] for each in impacts)), default=None),
                "complete": is_whole and all(each["coverage"]["complete"] for each in impacts),
                "gaps": list(dict.fromkeys(gaps if is_whole else [self.coverage, *gaps])),
                "not_tried": sorted(not_tried),
            },
            "assumptions": list(dict.fromkeys(assumptions)),
        }

    def _gaps(self, name_customer: Callable[[str], str]) -> list[str]:
        gaps = []
        for target, impact in self.impacts.items():
            for gap in impact["coverage"]["gaps"]:
                names_endpoint = gap.startswith((f"{target.name} ", f"The script of {target.name} "))
                gaps.append(f"In {name_customer(target.tenant)}: {gap}" if names_endpoint else gap)
        return gaps

    def _labeled(self, key: str, name_customer: Callable[[str], str]) -> list[dict[str, Any]]:
        return [
            each | {"endpoint": f"{target.name} in {name_customer(target.tenant)}"}
            for target, impact in self.impacts.items()
            for each in impact.get(key, ())
        ]


@dataclass(slots=True)
class RetryGroups:
    """The endpoints of a bulk update, grouped by their present retries, so that a rare policy is previewed too."""

    groups: dict[str, list[Target]] = field(default_factory=dict)

    def add(self, target: Target, endpoint: Mapping[str, Any]) -> None:
        settings = [endpoint.get(name) for name in (*retry_changes.FIELDS, "vendor_rules", "transport")]
        key = json.dumps([*settings, bool(endpoint.get("source"))], sort_keys=True)
        self.groups.setdefault(key, []).append(target)

    def preview(self, bulk: BulkUpdate) -> tuple[dict[str, list[Target]], int]:
        """Return the endpoints that would get each warning, and the number that could not be checked."""
        warned: dict[str, list[Target]] = {}
        unchecked, deadline = 0, time.monotonic() + MAX_SECONDS
        for targets in sorted(self.groups.values(), key=len, reverse=True):
            warnings = _preview_warnings(bulk, targets[0]) if time.monotonic() < deadline else None
            if warnings is None:
                unchecked += len(targets)
            for warning in warnings or ():
                warned.setdefault(warning, []).extend(targets)
        return warned, unchecked


def _preview_warnings(bulk: BulkUpdate, target: Target) -> list[str] | None:
    """Return None if the preview fails, which must not prevent the change."""
    bulk.relay.act_in(target.tenant)
    try:
        endpoint = bulk.relay.call("GET", target.path)
        return fetch_preview(bulk.relay, target.path, bulk.edit.body_for(endpoint.copy)).warnings
    except CommandFailed:
        return None


def _severity(part: dict[str, Any]) -> tuple[int, int]:
    return sum(part[kind] for kind in HARMFUL), part["added"]


def preview_sample(bulk: BulkUpdate, targets: Sequence[Target], size: int = MAX_ENDPOINTS) -> BulkPreview:
    """Preview endpoints that are spread evenly from the newest to the oldest, until `size` of them had events."""
    relay, preview = bulk.relay, BulkPreview(len(targets))
    size, deadline = min(size, len(targets)), time.monotonic() + MAX_SECONDS
    indexes = (index * len(targets) // size + offset for offset in range(_MAX_PASSES) for index in range(size))
    for target in dict.fromkeys(targets[index % len(targets)] for index in indexes):
        relay.act_in(target.tenant)
        try:
            if (endpoint := relay.find(target.path)) is not None:
                preview.impacts[target] = fetch_preview(relay, target.path, bulk.edit.body_for(endpoint.copy)).impact
        except CommandFailed as error:
            if isinstance(error, ApiError) and error.status == HTTPStatus.UNPROCESSABLE_ENTITY:
                preview.invalid[target] = str(error)
            else:
                preview.error = str(error)
        useful = len(preview.invalid) + sum(bool(each["checked"]) for each in preview.impacts.values())
        if preview.error or useful == size or time.monotonic() > deadline:
            break
    return preview
