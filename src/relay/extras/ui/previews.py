"""Summarize each payload in a list of events on one line, using the fields that tell the events apart.

Only the start of a payload is read, so its JSON may be cut off anywhere. Numbers are shown as they were written. A
field is shown as `"name": value` or `name=value`, like in the payload, so that a search for the shown text finds it.
"""

import json
import re
from collections import defaultdict
from collections.abc import Iterable, Mapping
from itertools import pairwise

from relay.domain.events.readable_json import TOKEN
from relay.domain.vendors.forms import URL_ENCODED, text_fields
from relay.extras.ui.payloads import decode, escape_controls

PREVIEW_BYTES = 2048
MAX_CHARACTERS = 200

_MAX_FIELDS = 4
_MAX_VALUE = 48
_MAX_DEPTH = 12

# A URL-encoded form, such as `a=1&b=2`.
_FORM = re.compile(r"[\w.%\[\]-]+=[^\s=]\S*")
# The last character of a truncated form, if it is escaped. Without its last bytes, the value would not be UTF-8.
_LAST_ESCAPES = re.compile(r"(?:%[C-F]\w(?:%[89AB]\w){0,3})?(?:%\w?)?$", re.IGNORECASE)

# A summary prefers fields with identifying names. Those with bookkeeping names or trivial values come last.
_IDENTIFYING = re.compile(
    r"(?:^|_)(?:id|number|email|name|title|ref|reference|amount|total)$|[a-z]Id$|^(?:From|To|Body)$"
)
_BOOKKEEPING = re.compile(r"(?:^|_)(?:type|object|version|timestamp|created|updated|at|url|node_id)$")
_TRIVIAL_VALUES = ('""', "null", "true", "false")

_Path = tuple[str, ...]
"""The keys that lead to a field, such as `("data", "customer", "id")`. Array indexes are left out."""


def previews[K](starts: Mapping[K, bytes]) -> dict[K, str]:
    """Return a line for the start of each payload. It is empty for binary data."""
    texts = {key: _as_text(start) for key, start in starts.items()}
    fields = {key: _fields(text) for key, text in texts.items()}
    shared = _shared_paths(fields.values())
    lines = {}
    for key, text in texts.items():
        line = _summary(fields[key], shared, is_json=_is_json(text)) or text
        lines[key] = one_line(_cut(line, MAX_CHARACTERS))
    return lines


def _as_text(start: bytes) -> str:
    text = decode(start, is_whole=False) or ""
    return text.removeprefix("\ufeff").strip()


def _shared_paths(payloads: Iterable[Mapping[_Path, str]]) -> set[_Path]:
    """Return the fields that several payloads have, always with the same value. They do not tell the events apart."""
    values_by_path: dict[_Path, list[str]] = defaultdict(list)
    for fields in payloads:
        for path, value in fields.items():
            values_by_path[path].append(value)
    shared = set()
    for path, values in values_by_path.items():
        if len(values) > 1 and len(set(values)) == 1:
            shared.add(path)
    return shared


def one_line(text: str) -> str:
    return escape_controls(re.sub(r"\s+", " ", text))


def _summary(fields: Mapping[_Path, str], shared: set[_Path], *, is_json: bool) -> str:
    """Join the most informative fields into one line."""
    # Stripe's events and CloudEvents put their content in `data`. The other fields are then only metadata.
    inside_data = {path: value for path, value in fields.items() if path[0] == "data"}
    data = inside_data or fields

    def rank(path: _Path) -> tuple[bool, ...]:
        is_minor = data[path] in _TRIVIAL_VALUES or _BOOKKEEPING.search(path[-1]) is not None
        is_identifying = _IDENTIFYING.search(path[-1]) is not None
        return is_minor, path in shared, not is_identifying  # False sorts first.

    best_paths = sorted(data, key=rank)[:_MAX_FIELDS]
    return " · ".join(_label(path, is_json=is_json) + _cut(data[path], _MAX_VALUE) for path in best_paths)


def _label(path: _Path, *, is_json: bool) -> str:
    """Return a field's name, after that of its parent unless the parent is only a wrapper."""
    name = f'"{path[-1]}": ' if is_json else f"{path[-1]}="
    if len(path) > 1 and path[-2] not in ("data", "object"):
        return f"{path[-2]} → {name}"
    return name


def _cut(text: str, length: int) -> str:
    return text if len(text) <= length else f"{text[: length - 1]}…"


def _is_json(text: str) -> bool:
    return text.startswith(("{", "["))


def _fields(text: str) -> dict[_Path, str]:
    if _is_json(text):
        return _json_fields(text)
    if _FORM.fullmatch(text):
        form = text if len(text) < PREVIEW_BYTES else _LAST_ESCAPES.sub("", text)
        return {(name,): value for name, value in text_fields(form.encode(), URL_ENCODED) if value}
    return {}


def _json_fields(text: str) -> dict[_Path, str]:
    """Return the first value of each field. The last token is left out, because it may be cut short."""
    fields: dict[_Path, str] = {}
    keys: list[str] = []  # The current key at each level of nesting, or "" for an array.
    for token, following in pairwise(TOKEN.findall(text)):
        if token in ("{", "["):
            keys.append("")
        elif not keys or len(keys) > _MAX_DEPTH:  # The document has ended, or is nested too deeply.
            break
        elif token in ("}", "]"):
            keys.pop()
        elif following == ":":
            keys[-1] = _unquote(token)
        elif token not in (",", ":"):  # The token is a value.
            path = tuple(filter(None, keys))
            if path and path not in fields:
                is_string = token.startswith('"')
                fields[path] = f'"{_unquote(token)}"' if is_string else token
    return fields


def _unquote(token: str) -> str:
    if not token.startswith('"') or "\\" not in token:
        return token.strip('"')
    try:
        return str(json.loads(token))
    except ValueError:  # An invalid escape is shown as it was written.
        return token[1:-1]
