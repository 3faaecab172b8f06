"""Read and write Relay's copies of one list in Svix, such as an application's endpoints.

A dry run makes the same decisions as a real run. Both decide from the lists as they were first read, and both have
Relay validate an item before they write it. Only `Copies._send` knows the difference.

An original is an item in Svix, and its copy is the item in Relay with the same key (id or name). Relay keeps a record
for each imported copy, with facts such as when an import last wrote it. A later change is a user's edit. An edited copy
is protected: the import replaces it only with `--overwrite`. The same holds for a copy that a user deleted.

The import reads records and changes copies through API paths that start with `/import`. If a request sets the query
parameter `own`, Relay counts it as the import's write, not as an edit.
"""

from collections.abc import Collection
from dataclasses import dataclass, field
from urllib.parse import quote

from relay.extras.svix.importer import fields
from relay.extras.svix.importer.client import Json, Rejected, SvixClient
from relay.extras.svix.importer.report import Kind


@dataclass(frozen=True)
class Options:
    """The flags of `relay admin import svix`."""

    dry_run: bool = False
    overwrite: bool = False
    only_source: bool = False  # Assume that every imported application came from this Svix organization.


@dataclass
class Copies:
    """The items at one API path, in Svix and in Relay. An item's key is its id or name."""

    target: SvixClient  # A client for Relay's Svix-compatible API.
    options: Options
    kind: Kind
    path: str
    originals: dict[str, Json]  # The items in Svix.
    limit: int | None = None  # The most items that Relay allows at this path.
    items: dict[str, Json] = field(default_factory=dict)  # The items in Relay, as first read.
    records: dict[str, Json] = field(default_factory=dict)  # The record of each imported item.
    created: set[str] = field(default_factory=set)  # The copies that this run has created.
    # The copies that a user changed only in fields that the import leaves alone. They need no protection.
    unedited: set[str] = field(default_factory=set)
    _deleted: Collection[str] = ()  # The items that a user deleted in Relay.
    _leftovers: Collection[str] = ()  # The copies whose originals were deleted.
    _taken_uids: set[str] = field(default_factory=set)  # Needed by an original, but held by an unrelated item.

    def load(self, key: str = "id", **query: str) -> None:
        """Read Relay's items and their records. `key` names the field that identifies an item."""
        self.items = self.target.by_key(key, self.path, **query)
        records = self.target.by_key("id", f"/import{self.path}")
        self.records = {copy_key: record for copy_key, record in records.items() if copy_key in self.items}
        self._deleted = {copy_key for copy_key, record in records.items() if record.get("deleted")}

    def path_of(self, key: str) -> str:
        return f"{self.path}/{quote(key, safe='')}"

    def release_uids(self, own: Collection[str]) -> None:
        """Clear the uid of each copy whose uid now belongs to another item in Svix.

        `own` has the keys of the copies that came from this Svix organization, and only those are changed. Even a copy
        that the import will skip loses its uid, because it would otherwise get the other item's messages.
        """
        owners = {original["uid"]: key for key, original in self.originals.items() if original.get("uid")}
        for key, copy in self.items.items():
            owner_in_svix = owners.get(copy.get("uid"))
            if owner_in_svix in (None, key):
                continue
            if key in own:
                self.write(key, "PATCH", self.path_of(key), {"uid": None})
            else:
                self._taken_uids.add(copy["uid"])

    def mark_leftovers(self, keys: Collection[str]) -> None:
        """Record which endpoints were deleted in Svix. The caller disables them, so `limit` does not count them."""
        self._leftovers = keys
        for key in self.records:
            self.record(key, {"leftover": True if key in keys else None})

    def check(self, wanted: Json) -> Json:
        """Raise `Rejected` if Relay would not store the item. Return its normalized fields."""
        if wanted.get("uid") in self._taken_uids:
            raise Rejected(
                f"Another item in Relay has the uid {wanted['uid']}, and is not known to come from this source. "
                "Update that item yourself, or change its uid. Deleting an application erases its messages."
            )
        return self.target.call("POST", f"/import/check/{self.kind}", wanted)

    def is_protected(self, key: str) -> bool:
        """Return whether the copy has edits that the import must keep."""
        return not self.options.overwrite and key not in self.unedited and self._has_edits(key)

    def mark_in_sync(self, key: str) -> None:
        """Stop protecting the edits of a copy that matches its original, so that it follows later changes."""
        if key in self.records and self._has_edits(key):
            self._send("PUT", f"/import{self.path_of(key)}", {}, own=True)

    def require_unprotected(self, key: str, changed: Collection[str]) -> None:
        if changed and self.is_protected(key):
            raise Rejected(
                f"Relay's copy was edited and differs in: {', '.join(changed)}. Use --overwrite to replace it."
            )

    def require_not_deleted(self, key: str) -> None:
        if key in self._deleted and not self.options.overwrite:
            raise Rejected("It was deleted in Relay. Delete it in Svix too, or use --overwrite to create it again.")

    def create(self, key: str, wanted: Json) -> None:
        count = len(self.items) + len(self.created) - len(self._leftovers)
        if self.limit is not None and count >= self.limit:
            raise Rejected(f"Relay allows at most {self.limit:,} items at {self.path}. Remove one first.")
        body = wanted if self.kind == "event_types" else {**wanted, "importedId": key}
        self.check(body)
        self._send("POST", self.path, body)
        self.created.add(key)
        self.records[key] = {}

    def write(self, key: str, method: str, path: str, body: Json) -> None:
        """Change a copy. Unless it has edits to keep, the same request records the result as the import's own."""
        is_own_write = key in self.records and not self.is_protected(key)
        self._send(method, f"/import{path}", body, own=is_own_write)

    def stop(self, key: str, *, disable: bool) -> None:
        """Pause or disable an endpoint."""
        self.write(key, "POST", f"{self.path_of(key)}/stop", {"disable": disable})

    def finish(self, key: str, **facts: object) -> None:
        """Record these facts about a copy. If it is newer than its original, give it the original's creation time."""
        created_at = self.originals.get(key, {}).get("createdAt")
        if key in self.created or fields.is_later(self.items.get(key, {}).get("createdAt"), created_at):
            facts["createdAt"] = created_at
        self.record(key, facts)

    def record(self, key: str, facts: Json) -> None:
        """Store the facts that differ from those in the copy's record."""
        if key in self.records and (changed := fields.differences(facts, self.records[key])):
            self._send("PUT", f"/import{self.path_of(key)}", changed)
            self.records[key] |= changed

    def _has_edits(self, key: str) -> bool:
        return fields.has_edits(self.items[key], self.records.get(key, {}), self.originals.get(key, {}))

    def _send(self, method: str, path: str, body: Json, **query: bool) -> None:
        if not self.options.dry_run:
            self.target.call(method, path, body, **query)
