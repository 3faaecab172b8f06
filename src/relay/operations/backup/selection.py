"""Choose Relay's objects from a dump's table of contents, as `pg_restore --list --verbose` prints it.

Other objects may need extensions, schemas or roles that the target lacks, so a restore tries them separately.
"""

import re
from dataclasses import dataclass

from relay.store.db.migrate.names import is_relay_object

# An entry is a line such as `12; 1259 16400 TABLE public journal_heads relay`: its number, two OIDs, kind, schema, name
# and owner. These patterns find Relay's schema by one of its tables, in a dump without rows and in one with rows.
_SCHEMA_WITHOUT_ROWS = re.compile(r"^\d+; \d+ \d+ TABLE (.+) journal_heads ", re.MULTILINE)
_SCHEMA_WITH_ROWS = re.compile(r"^\d+; \d+ \d+ TABLE DATA (.+) journal_heads ", re.MULTILINE)
_PART_KINDS = (
    "table data",
    "table attach",
    "index attach",
    "constraint",
    "check constraint",
    "fk constraint",
    "default",
    "sequence",
    "sequence set",
    "sequence owned by",
    "row security",
    "statistics",
)
"""The kinds of entries that are restored together with the objects that they depend on."""

_PRIVILEGE_KINDS = ("acl", "default acl")
_MAX_NAMES = 10


@dataclass(frozen=True, slots=True)
class Entry:
    """An entry in a table of contents.

    `label` has the object's name and then its owner. `needs` has the numbers of the entries that it depends on.
    """

    number: int
    oid: int
    kind: str
    label: str
    needs: frozenset[int]

    def __str__(self) -> str:
        return f"{self.kind} {self.label.rpartition(' ')[0]}"

    @property
    def name(self) -> str:
        # For these kinds, the label starts with the table's name.
        follows_table = self.kind.endswith(("trigger", "constraint", "policy", "rule"))
        return re.split(r"[ (]", self.label)[1 if follows_table else 0]


@dataclass(frozen=True, slots=True)
class Selection:
    """Relay's schema, Relay's entries and the schema's other entries, in the dump's order."""

    schema: str
    entries: list[Entry]
    others: list[Entry]


def select_entries(listing: str, *, has_rows: bool = True) -> Selection | None:
    """Return Relay's part of a dump, or None unless exactly one schema has Relay's tables."""
    schemas = (_SCHEMA_WITH_ROWS if has_rows else _SCHEMA_WITHOUT_ROWS).findall(listing)
    if len(schemas) != 1:
        return None
    entries = _parse(listing, schemas[0])
    schema_entries = {int(number) for number in re.findall(r"^(\d+); \d+ \d+ SCHEMA - ", listing, re.MULTILINE)}
    chosen = _choose(entries, schema_entries)
    relay_entries, others = [], []
    for entry in entries:
        if entry.number in chosen:
            relay_entries.append(entry)
        elif entry.kind not in _PRIVILEGE_KINDS:
            others.append(entry)
    return Selection(schemas[0], relay_entries, others)


def _choose(entries: list[Entry], schema_entries: set[int]) -> set[int]:
    """Return the entry numbers of Relay's objects and of their parts, such as a table's data and constraints.

    An entry is left out if it depends on one that is not chosen. Dependencies on `schema_entries`, the entries that
    create schemas, are ignored.
    """
    relay_objects = {entry.number for entry in entries if _is_relay_entry(entry)}
    relay_objects |= _partitions_of(relay_objects, entries)
    # Relay's tables are never left out. If a table's dependency is missing, the restore must fail.
    tables = {entry.number for entry in entries if entry.kind == "table"} & relay_objects
    chosen = set(relay_objects)
    # Start with every part that depends on an object. The loop below removes the parts of objects that are not Relay's.
    for entry in entries:
        if entry.kind in _PART_KINDS and entry.needs - schema_entries:
            chosen.add(entry.number)
    # Removing an entry can break the dependencies of others, so repeat until nothing changes.
    while True:
        unsatisfied = {entry.number for entry in entries if entry.needs - schema_entries - chosen}
        orphans = (unsatisfied & chosen) - tables
        if not orphans:
            return chosen
        chosen -= orphans


def summarize(names: list[str]) -> str:
    more = f" and {len(names) - _MAX_NAMES} more" if len(names) > _MAX_NAMES else ""
    return ", ".join(names[:_MAX_NAMES]) + more


def _parse(listing: str, schema: str) -> list[Entry]:
    """Return the entries of one schema. An entry's line can be followed by one such as `; depends on: 5 12`."""
    pattern = rf"^(\d+); \d+ (\d+) ([A-Z ]+?) {re.escape(schema)} (.*)(?:\n;\s+depends on:(.*))?"
    return [
        Entry(int(number), int(oid), kind.lower(), label, frozenset(map(int, needs.split())))
        for number, oid, kind, label, needs in re.findall(pattern, listing, re.MULTILINE)
    ]


def _partitions_of(parents: set[int], entries: list[Entry]) -> set[int]:
    """Return the partitions of these tables and indexes, including any that an operator created under another name."""
    by_number = {entry.number: entry for entry in entries}
    partitions = set()
    for attach in entries:
        if not attach.kind.endswith(" attach"):
            continue
        # A "table attach" or "index attach" entry has the partition's name, and needs the partition and its parent.
        needed = [by_number[number] for number in attach.needs if number in by_number]
        attached_kind = attach.kind.removesuffix(" attach")
        parent_and_partition = [entry for entry in needed if entry.kind == attached_kind]
        parent_numbers = {entry.number for entry in parent_and_partition if entry.name != attach.name}
        if parent_numbers & parents:
            partitions |= {entry.number for entry in parent_and_partition}
    return partitions


def _is_relay_entry(entry: Entry) -> bool:
    """Return whether the entry is one of Relay's objects.

    A function's argument types must be Relay's too, because an extension can overload its name.
    """
    # Take the name after each dot, as in `claim(public.deliveries)`. Built-in types have no schema here.
    argument_types = re.findall(r'\."?(\w+)', entry.label.rpartition(")")[0])
    return is_relay_object(entry.kind, entry.name) and all(map(_is_relay_type, argument_types))


def _is_relay_type(name: str) -> bool:
    return any(is_relay_object(kind, name) for kind in ("type", "table", "view"))
