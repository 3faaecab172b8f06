"""Print one resource's fields. A terminal gets only those that matter, and a pipe gets all of them.

A field is left out only if it is empty or has a default that this version knows. So a field that a newer server adds
is shown whenever it has a value, even 0 or false.
"""

from collections.abc import Collection, Mapping

from relay.cli.output.streams import Streams
from relay.cli.output.tables import escaped_text, key_values, show
from relay.domain.endpoints.options import format_value
from relay.domain.endpoints.selection import is_unset


def default_fields(document: Mapping[str, object], defaults: Mapping[str, object] | None = None) -> set[str]:
    """Return the names of the fields that are empty or have their value in `defaults`."""
    defaults = defaults or {}
    names = set()
    for name, value in document.items():
        if is_unset(value) or value == defaults.get(name):
            names.add(name)
    return names


def show_summary(streams: Streams, fields: Mapping[str, object], omitted: Collection[str], verb: str = "show") -> None:
    """Print `fields` as text. On a terminal, leave out the `omitted` ones and suggest `VERB --json`."""
    if not streams.is_live_terminal:
        show(streams, key_values(fields.items()))
        return
    show(streams, key_values((name, _as_typed(value)) for name, value in fields.items() if name not in omitted))
    mention_json(streams, verb)


def _as_typed(value: object) -> object:
    """Format a value as a user would type it in an option."""
    if isinstance(value, list):
        return ", ".join(map(str, value))
    return format_value(value) if isinstance(value, bool | float) else value


def mention_json(streams: Streams, verb: str = "show") -> None:
    if streams.is_live_terminal:
        show(streams, escaped_text(f"Defaults and empty fields are omitted. `{verb} --json` has everything.", "dim"))
