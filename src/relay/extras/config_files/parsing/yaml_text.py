"""Convert between YAML and JSON values.

An unquoted value is a number only if JSON would write it that way, and it keeps its digits. `no`, `007` and dates are
text, and so is every key. Errors never quote a value, because it may be a secret.
"""

import json
import math
import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import msgspec
import yaml

from relay.domain.files.text import InvalidFile, decode_text, position
from relay.extras.config_files.size import SPLIT_ADVICE

MAX_BYTES = 8 * 1024 * 1024
MAX_VALUES = 500_000
MAX_DEPTH = 150

Path = tuple[str, ...]

_NUMBER = re.compile(r"-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][-+]?[0-9]+)?\Z")
_CONSTANTS = {
    spelling: value
    for word, value in {"true": True, "false": False, "null": None, "~": None, "": None}.items()
    for spelling in (word, word.title(), word.upper())
}
_STRING_TAG, _FLOAT_TAG = "tag:yaml.org,2002:str", "tag:yaml.org,2002:float"
# An escaped surrogate pair, such as `\ud83d\ude00`. The first alternative skips an escaped backslash.
_JSON_ESCAPE = re.compile(r"\\\\|(\\ud[89ab][0-9a-f]{2}\\ud[c-f][0-9a-f]{2})", re.IGNORECASE)
# A non-breaking or other special space at the start of a scalar, after its leading `-`, or after a `:`.
_MISPLACED_SPACE = re.compile(r"(?:^-?|:)[\xa0\u2000-\u200b\u202f\u3000]")
# The rest of a line such as `channel: #alerts`.
_COMMENT_AS_VALUE = re.compile(r"[ \t]+#\S")
_FOUR_BYTE_CHARACTER = re.compile(rb"[\xf0-\xf4]")  # Its first byte in UTF-8.
# Advice for a syntax error, by the text that starts one of the file's lines.
_HINTS = {"```": "Remove any Markdown fence.", "//": "Start comments with #.", "\t": "Indent with spaces, not tabs."}
_DEFAULT_HINT = "Check the indentation, and quote values such as '*', '${NAME}' and 'a: b'."


@dataclass(frozen=True, slots=True)
class Document:
    """A file's value, in which numbers are `msgspec.Raw`, and the line of each key and list item."""

    value: dict[str, Any]
    lines: dict[Path, int]

    def line(self, path: Path) -> int | None:
        """Return the line of `path`, or of its closest ancestor in the file."""
        return next((self.lines[path[:end]] for end in range(len(path), 0, -1) if path[:end] in self.lines), None)


def load(data: bytes) -> Document:
    """Parse one YAML or JSON mapping. Raise `InvalidFile`."""
    if len(data) > MAX_BYTES:
        raise InvalidFile(f"The file is larger than {MAX_BYTES // 2**20} MiB. {SPLIT_ADVICE}")
    text = decode_text(data)
    if text.lstrip().startswith("{"):
        # JSON escapes an emoji as a surrogate pair, which libyaml rejects.
        text = _JSON_ESCAPE.sub(lambda match: json.loads(f'"{match[1]}"') if match[1] else match[0], text)
    if control := yaml.reader.Reader.NON_PRINTABLE.search(text):
        raise InvalidFile("The file contains a control character. Remove it.", *position(text, control.start()))
    try:
        return _Reader(text).document()
    except yaml.MarkedYAMLError as error:
        detail = f"Invalid YAML: {error.problem}. {_syntax_hint(text)}"
        raise InvalidFile(detail, error.problem_mark.line + 1, error.problem_mark.column + 1) from None


def _syntax_hint(text: str) -> str:
    for line_start, hint in _HINTS.items():
        if re.search(f"(?m)^ *{line_start}", text):
            return hint
    return _DEFAULT_HINT


def load_value(text: str) -> object:
    """Parse one YAML or JSON value. Return the text unchanged if it is a string, or is not exactly one value."""
    try:
        wrapper = load(f'{{"value": {text}\n}}'.encode()).value
    except InvalidFile:
        return text
    if list(wrapper) != ["value"]:  # Text such as `1, 2` adds keys to the wrapper.
        return text
    value = wrapper["value"]
    if value is None and text.strip().lower() not in ("null", "~"):  # A blank or a comment also reads as null.
        return text
    return text if isinstance(value, str) else value


class _Reader:
    """A builder of values from parser events. An alias counts toward the limits as a copy of its anchor."""

    def __init__(self, text: str) -> None:
        self._text = text
        self._events: Iterator[yaml.Event] = yaml.parse(text, yaml.CBaseLoader)
        self._anchors: dict[str, object] = {}
        self._lines: dict[Path, int] = {}
        self._line = 1
        self._values = self._characters = 0

    def document(self) -> Document:
        found = None
        for event in self._events:
            if isinstance(event, yaml.NodeEvent) and (value := self._value(event, ())) is not None:
                if found is not None:
                    raise InvalidFile("A second YAML document starts here. Merge them.", event.start_mark.line + 1)
                found = value
        if not isinstance(found, dict):
            raise InvalidFile("Expected sections such as `endpoints:`. `relay export` prints an example.", 1)
        return Document(found, self._lines)

    def _value(self, event: yaml.Event, path: Path) -> object:
        self._line = event.start_mark.line + 1
        self._lines.setdefault(path, self._line)
        if isinstance(event, yaml.AliasEvent):
            if event.anchor not in self._anchors:
                raise InvalidFile("This alias has no earlier anchor. Quote text that starts with `*`.", self._line)
            self._count(self._anchors[event.anchor], len(path))
            return self._anchors[event.anchor]
        if event.tag not in (None, _STRING_TAG):
            raise InvalidFile("YAML tags are not supported. Quote text that starts with `!`.", self._line)
        self._count(getattr(event, "value", None), len(path))
        if isinstance(event, yaml.ScalarEvent):
            value = self._scalar(event)
        elif isinstance(event, yaml.SequenceStartEvent):
            value = [self._value(item, (*path, str(index))) for index, item in enumerate(self._children())]
        else:
            value = self._mapping(path)
        if event.anchor:
            self._anchors[event.anchor] = value
        return value

    def _scalar(self, event: yaml.ScalarEvent) -> object:
        if event.style or event.tag:  # Quotes, a block style or the tag `!!str` make it text.
            return event.value
        _check_spaces(event)
        if not event.value and _COMMENT_AS_VALUE.match(self._text, event.end_mark.index):
            raise InvalidFile("YAML reads this value as a comment. Quote text that starts with `#`.", self._line)
        if not _NUMBER.match(event.value):
            return _CONSTANTS.get(event.value, event.value)
        if math.isinf(float(event.value)):
            raise InvalidFile("The number is too large. Quote it if it is text.", self._line)
        return msgspec.Raw(event.value)

    def _mapping(self, path: Path) -> dict[str, object]:
        own: dict[str, object] = {}
        merged: dict[str, object] = {}
        for key in self._children():
            line = key.start_mark.line + 1
            if not isinstance(key, yaml.ScalarEvent):
                raise InvalidFile("A key must be text. Put it in quotes.", line)
            _check_spaces(key)
            child = (*path, key.value)
            if key.value in own:
                raise InvalidFile(f"This key is also on line {self._lines[child]}. Remove one of them.", line)
            self._lines[child] = line
            value = self._value(next(self._events), child)
            # An unquoted `<<` is YAML's merge key. It adds the fields of one or more other mappings.
            if key.value != "<<" or key.style:
                own[key.value] = value
                continue
            sources = value if isinstance(value, list) else [value]
            for source in sources:
                if not isinstance(source, dict):
                    raise InvalidFile("`<<` can merge only mappings.", line)
                for name, inherited in source.items():
                    merged.setdefault(name, inherited)
        return merged | own

    def _children(self) -> Iterator[yaml.Event]:
        while not isinstance(event := next(self._events), yaml.CollectionEndEvent):
            yield event

    def _count(self, value: object, depth: int) -> None:
        """Count a value and its contents toward the limits on size and depth. Raise `InvalidFile` beyond them."""
        self._values += 1
        self._characters += len(value) if isinstance(value, str | msgspec.Raw) else 0
        if depth > MAX_DEPTH:
            raise InvalidFile(f"Values can be nested at most {MAX_DEPTH} levels deep.", self._line)
        if self._values > MAX_VALUES or self._characters > MAX_BYTES:
            raise InvalidFile(f"The file is too large once its aliases are expanded. {SPLIT_ADVICE}", self._line)
        if isinstance(value, dict | list):
            children = (*value.keys(), *value.values()) if isinstance(value, dict) else value
            for child in children:
                self._count(child, depth + 1)


def _check_spaces(event: yaml.ScalarEvent) -> None:
    """Reject a special space that looks like indentation or a separator, but that YAML reads as text."""
    if not event.style and _MISPLACED_SPACE.search(event.value):
        detail = "This line has a non-breaking or other special space. Use a plain space, or quote the text."
        raise InvalidFile(detail, event.start_mark.line + 1)


def dump(value: object) -> str:
    """Write YAML that `load` reads as the same value. Also quote text such as `no`, a boolean in YAML 1.1."""
    # libyaml is faster, but it escapes an emoji, which also puts a script on one line.
    has_emoji = _FOUR_BYTE_CHARACTER.search(msgspec.json.encode(value))
    dumper = _PythonDumper if has_emoji else _LibyamlDumper
    return str(yaml.dump(value, Dumper=dumper, sort_keys=False, allow_unicode=True, width=120))


def _represent_text(dumper: yaml.SafeDumper, text: str) -> yaml.Node:
    needs_escapes = not text.replace("\n", "").isprintable()
    style = None
    if needs_escapes:
        style = '"'
    elif "\n" in text:
        style = "|"
    return dumper.represent_scalar(_STRING_TAG, text, style)


def _represent_number(dumper: yaml.SafeDumper, number: msgspec.Raw) -> yaml.Node:
    return dumper.represent_scalar(_FLOAT_TAG, bytes(number).decode())


class _LibyamlDumper(yaml.CSafeDumper):  # type: ignore[misc]  # PyYAML has no type annotations
    pass


class _PythonDumper(yaml.SafeDumper):  # type: ignore[misc]  # PyYAML has no type annotations
    pass


for _dumper in (_LibyamlDumper, _PythonDumper):
    _dumper.add_representer(str, _represent_text)
    _dumper.add_representer(msgspec.Raw, _represent_number)
    _dumper.add_implicit_resolver(_FLOAT_TAG, _NUMBER, list("-0123456789"))


def parse_pointer(pointer: str) -> Path:
    """Split an RFC 6901 JSON Pointer."""
    return tuple(part.replace("~1", "/").replace("~0", "~") for part in pointer.split("/")[1:])
