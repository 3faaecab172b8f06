"""Copy event types, applications and endpoints from Svix to Relay's Svix-compatible API.

An import keeps no state. It compares each item with Relay's copy, which has the same id or name, and writes only what
differs. One request creates an endpoint with its secret, headers and state, so an interruption leaves no partial one.
"""

from __future__ import annotations

import asyncio
import re
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Literal
from urllib.parse import quote

from relay.cli.svix_import import fields
from relay.cli.svix_import.client import Json, Rejected, SvixClient
from relay.domain.egress.masking import MASK, mask_url

WORKERS = 4
"""The number of applications whose endpoints are copied at the same time."""

_USER_INFO = re.compile(r"(?<=://)[^/?#]*(?=@)")

Kind = Literal["event_types", "applications", "endpoints"]
Outcome = Literal["created", "updated", "unchanged", "skipped"]

KINDS: tuple[Kind, ...] = ("event_types", "applications", "endpoints")
OUTCOMES: tuple[Outcome, ...] = ("created", "updated", "unchanged", "skipped")


@dataclass
class Item:
    """One item and what the import did with it. `reasons` says what could not be copied."""

    kind: Kind
    id: str
    application: str | None = None
    url: str | None = None
    outcome: Outcome = "unchanged"
    paused: bool = False
    reasons: list[str] = field(default_factory=list)


@dataclass
class Report:
    """The number of items by kind and outcome, and the items that were not copied completely."""

    counts: dict[Kind, dict[Outcome, int]] = field(
        default_factory=lambda: {k: dict.fromkeys(OUTCOMES, 0) for k in KINDS}
    )
    problems: list[Item] = field(default_factory=list)


@dataclass
class Importer:
    """One run of an import. `on_progress` is called after each item, by one thread at a time."""

    source: SvixClient
    target: SvixClient
    dry_run: bool
    overwrite: bool
    on_progress: Callable[[Report], None]
    report: Report = field(default_factory=Report)
    _lock: threading.Lock = field(default_factory=threading.Lock)

    async def run(self) -> None:
        """Copy everything. Raise `CommandFailed` if a server fails in a way that affects more than one item."""
        try:
            # Stay off the main thread, where Ctrl-C could raise an exception while the HTTP client holds a lock.
            await asyncio.to_thread(self._copy_all)
        finally:
            self._stop()

    def _stop(self) -> None:
        self.source.stop()
        self.target.stop()

    def _copy_all(self) -> None:
        everything = {"include_archived": "true", "with_content": "true"}
        copies = self.target.by_key("name", "/event-type", **everything)
        for name, event_type in self.source.by_key("name", "/event-type", **everything).items():
            with self._counted(Item("event_types", name)) as item:
                self._copy(item, "/event-type", fields.event_type_fields, event_type, copies.get(name))
        copies = self.target.by_key("id", "/app")
        with ThreadPoolExecutor(WORKERS) as pool:
            try:
                for page in self.source.pages("/app"):
                    # Applications are created one at a time, which keeps their order.
                    items = (self._copy_application(each, copies.get(each["id"])) for each in page)
                    for job in [pool.submit(self._copy_endpoints, item, item.id in copies) for item in items]:
                        job.result()
            finally:
                self._stop()

    def _copy_application(self, application: Json, copy: Json | None) -> Item:
        with self._counted(Item("applications", application["id"])) as item:
            self._copy(item, "/app", fields.application_fields, application, copy)
        return item

    def _copy(self, item: Item, path: str, read: Callable[[Json], Json], original: Json, copy: Json | None) -> None:
        """Create or update an event type or an application."""
        wanted = read(original)
        if copy is None:
            self._create(item, path, wanted)
        elif changed := fields.differences(wanted, read(copy)):
            self._require_older(copy, original, list(changed))
            self._write(item, "PATCH", f"{path}/{quote(item.id, safe='')}", changed)

    def _copy_endpoints(self, application: Item, existed: bool) -> None:
        path = f"/app/{quote(application.id, safe='')}/endpoint"
        try:
            endpoints = self.source.by_key("id", path)
            copies = self.target.by_key("id", path) if existed and endpoints else {}
        except Rejected as rejection:
            with self._lock:
                reasons = [f"Its endpoints could not be listed. {rejection}"]
                self.report.problems.append(Item("applications", application.id, outcome="skipped", reasons=reasons))
            return
        for key, endpoint in endpoints.items():
            url = mask_url(_USER_INFO.sub(MASK, endpoint["url"], count=1))
            with self._counted(Item("endpoints", key, application.id, url)) as item:
                if application.outcome == "skipped" and not existed:
                    raise Rejected("Its application was not imported.")
                self._copy_endpoint(item, path, endpoint, copies.get(key))

    def _copy_endpoint(self, item: Item, collection: str, endpoint: Json, copy: Json | None) -> None:
        path = f"{collection}/{quote(item.id, safe='')}"
        secret = self.source.call("GET", f"{path}/secret")["key"]
        headers = self.source.call("GET", f"{path}/headers")
        wanted = fields.endpoint_fields(endpoint)
        copied = {"headers": {}, "sensitive": []} if copy is None else self.target.call("GET", f"{path}/headers")
        if missing := fields.missing_headers(headers, copied):
            item.reasons.append(f"Svix hides the value of {', '.join(missing)}. Set it, then enable the endpoint.")
        if copy is None:
            paused = bool(missing) and not wanted["disabled"]
            self._create(
                item, collection, {**wanted, "secret": secret, "headers": headers["headers"], "paused": paused}
            )
            item.paused = paused
            return
        item.paused = bool(missing) and not wanted["disabled"] and copy["disabled"]
        changed = self._endpoint_changes(wanted, copy, is_complete=not missing)
        header_changes = fields.header_changes(headers, copied)
        has_secret = self.target.call("POST", f"{path}/secret/compare", {"key": secret})["matches"]
        writes = [
            *([] if has_secret else [("secret", "POST", f"{path}/secret/rotate", {"key": secret})]),
            *([("headers", "PATCH", f"{path}/headers", {"headers": header_changes})] if header_changes else []),
            *([(", ".join(changed), "PATCH", path, changed)] if changed else []),
        ]
        if writes:
            self._require_older(copy, endpoint, [names for names, *_ in writes])
        for _, method, target, body in writes:
            self._write(item, method, target, body)

    def _endpoint_changes(self, wanted: Json, copy: Json, *, is_complete: bool) -> Json:
        changed = fields.differences(wanted, fields.endpoint_fields(copy))
        if "url" in changed and self.target.call("POST", "/import/check/endpoints", wanted)["url"] == copy["url"]:
            del changed["url"]  # Relay has normalized it.
        if not is_complete and not wanted["disabled"]:
            changed.pop("disabled", None)
        return changed

    def _create(self, item: Item, path: str, wanted: Json) -> None:
        body = wanted if item.kind == "event_types" else {**wanted, "importedId": item.id}
        self.target.call("POST", f"/import/check/{item.kind}" if self.dry_run else path, body)
        item.outcome = "created"

    def _write(self, item: Item, method: str, path: str, body: Json) -> None:
        if not self.dry_run:
            self.target.call(method, path, body)
        item.outcome = "updated"

    def _require_older(self, copy: Json, original: Json, changed: list[str]) -> None:
        if not self.overwrite and fields.has_newer_edits(copy, original):
            raise Rejected(
                f"Relay's copy is newer and differs in: {', '.join(changed)}. Use --overwrite to replace it."
            )

    @contextmanager
    def _counted(self, item: Item) -> Iterator[Item]:
        """Add the item to the report after the `with` block. It is skipped if the block raises `Rejected`."""
        try:
            yield item
        except Rejected as rejection:
            item.outcome, item.paused, item.reasons = "skipped", False, [str(rejection)]
        with self._lock:
            self.report.counts[item.kind][item.outcome] += 1
            if item.reasons:
                self.report.problems.append(item)
            self.on_progress(self.report)
