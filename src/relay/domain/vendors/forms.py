"""Present a vendor's form as JSON to filters and scripts. The stored payload stays as it was sent.

Only an event with the stored header `FORM_HEADER` is converted, so an application's own forms remain opaque.

Text that is not UTF-8 is read in the form's declared charset, or else as Windows-1252. Subjects and ordering keys are
compared with stored ones, so they always fall back to Latin-1.
"""

from __future__ import annotations

import re
from base64 import b64encode
from codecs import BOM_UTF8, charmap_decode
from collections.abc import Iterable
from contextlib import suppress

import msgspec

from relay.domain.events.readable_json import is_json
from relay.domain.events.type_from import TypeField
from relay.domain.events.unicode import WINDOWS_1252, find_invalid_utf8
from relay.domain.transformations.body import CHARSET, KNOWN_CHARSET
from relay.domain.vendors.request import MAX_FIELD_BYTES, MAX_FORM_FIELDS, Place, VendorRequest, parse_form

FORM_HEADER = ("relay-form", "1")

_URL_ENCODED, _MULTIPART = "application/x-www-form-urlencoded", "multipart/form-data"
_MAX_PART_HEADER_BYTES = 4_096
# A parameter of Content-Type, such as `; boundary=abc` or `; boundary="abc"`.
_BOUNDARY = re.compile(r';\s*boundary=(?:"([^"]{1,200})"|([^\s;"]{1,200}))', re.IGNORECASE)
# A parameter of Content-Disposition, such as `; name="file"`.
_PARAMETER = re.compile(r';[ \t]*(name|filename)=(?:"((?:[^"\\]|\\.)*)"|([^\s;"]+))', re.IGNORECASE)

_JSON_OBJECT_OR_ARRAY = re.compile(rb"\s*[\[{]")
# All bytes except the control characters that JSON writes in six bytes, such as `\u0001`.
_NOT_CONTROL = bytes(range(32, 256)) + b"\b\t\n\f\r"

# Senders that declare one of these often send Windows-1252, as browsers do.
_UNRELIABLE_CHARSET = re.compile(r"utf.*|.*ascii|latin-?1|iso-8859-1")

_Value = bytes | dict[str, str | bytes | None]
"""A field's undecoded text, or a file with the keys `filename`, `content_type` and `base64` (its raw content)."""
_Fields = list[tuple[bytes, _Value]]


def is_form(request: VendorRequest) -> bool:
    """Return whether the body is a form. Some senders, such as curl, label JSON as one."""
    is_labeled = request.header("content-type").decode("latin-1").lower().startswith((_URL_ENCODED, _MULTIPART))
    return is_labeled and bool(request.body) and not is_json(request.body.removeprefix(BOM_UTF8))


def readable_content(
    payload: bytes, content_type: str, forwarded: Iterable[tuple[str, str]]
) -> bytes | dict[str, object]:
    """Return a vendor's form as an object, and any other payload or a damaged form unchanged.

    A repeated name becomes an array. GitHub and Slack wrap JSON in a form whose only field is `payload`. For such a
    form, return the JSON text. `forwarded` has the event's stored headers.
    """
    fields = _read_fields(payload, content_type) if FORM_HEADER in forwarded else None
    if not fields:
        return payload
    charset = _declared_charset(fields, content_type)
    return _wrapped_json(fields, charset) or _as_object(fields, charset)


def readable_payload(
    payload: bytes,
    content_type: str,
    forwarded: Iterable[tuple[str, str]],
    max_controls: int = 2**21,
    *,
    with_file_content: bool = True,
) -> tuple[bytes, str]:
    """Return the `readable_content` as bytes, with its content type.

    JSON needs six bytes for a control character, so a form with over `max_controls` of them is returned unchanged.
    """
    fields = _read_fields(payload, content_type) if FORM_HEADER in forwarded else None
    if not fields or _count_control_characters(fields) > max_controls:
        return payload, content_type
    for _, value in fields:
        if isinstance(value, dict) and not with_file_content:
            del value["base64"]
    charset = _declared_charset(fields, content_type)
    return _wrapped_json(fields, charset) or msgspec.json.encode(_as_object(fields, charset)), "application/json"


def read_value(request: VendorRequest, place: Place) -> bytes:
    """Return the value of a header, query parameter or body field. A form's field has the same path as in a filter."""
    if isinstance(place, TypeField) and is_form(request):  # A `TypeField` is a path to a field of the body.
        return _read_form_value(request, place) or request.read_bytes(place)
    return request.read_bytes(place)


def _read_form_value(request: VendorRequest, place: TypeField) -> bytes:
    """Return the value at a path in the form, such as `tags.0` or `upload.filename`. It is empty if there is none."""
    fields = _read_fields(request.body, request.header("content-type").decode("latin-1"), "latin-1") or []
    if inner := _wrapped_json(fields, "latin-1"):
        return VendorRequest(request.method, "", [], inner).read_bytes(place)
    field_name, *steps = place.path
    values = []
    for name, value in fields:
        if len(name) <= MAX_FIELD_BYTES and form_text(name, "latin-1") == field_name:
            values.append(value)
    if len(values) > 1:  # A repeated field is an array, so the next step must be an index.
        if not steps or not steps[0].isdecimal():
            return b""
        index = int(steps.pop(0))
        values = values[index : index + 1]  # Empty if the index is out of range.
    # The path must end at a text field, or at one property of a file, such as `filename`.
    match values, steps:
        case [bytes(text)], [] if len(text) <= MAX_FIELD_BYTES:
            return _as_utf8(text, "latin-1")
        case [dict(file)], [step] if len(part := file.get(step) or "") <= MAX_FIELD_BYTES:
            return _file_text(part).encode()
    return b""


def _declared_charset(fields: _Fields, content_type: str) -> str:
    """Return the charset that the content type names, or the field `charset`, as from PayPal."""
    parameter, field = CHARSET.search(content_type), dict(fields).get(b"charset")
    in_field = form_text(field[:32]) if isinstance(field, bytes) else ""
    charset = (parameter[1] if parameter else in_field).lower()
    return charset if KNOWN_CHARSET.fullmatch(charset) and not _UNRELIABLE_CHARSET.fullmatch(charset) else "cp1252"


def _wrapped_json(fields: _Fields, charset: str) -> bytes | None:
    """Return the JSON text of a form whose only field is `payload`."""
    if len(fields) != 1:
        return None
    name, value = fields[0]
    if name != b"payload" or not isinstance(value, bytes):
        return None
    inner = _as_utf8(value, charset).removeprefix(BOM_UTF8)
    return inner if _JSON_OBJECT_OR_ARRAY.match(inner) and is_json(inner) else None


def _as_object(fields: _Fields, charset: str) -> dict[str, object]:
    by_name: dict[str, list[object]] = {}
    for name, value in fields:
        readable = form_text(value, charset) if isinstance(value, bytes) else _describe_file(value)
        by_name.setdefault(form_text(name, charset), []).append(readable)
    return {name: values[0] if len(values) == 1 else values for name, values in by_name.items()}


def _describe_file(file: dict[str, str | bytes | None]) -> dict[str, str | None]:
    return {name: None if part is None else _file_text(part) for name, part in file.items()}


def _file_text(part: str | bytes) -> str:
    """Return a file's property as text. Its content is the only one in bytes, and becomes base64."""
    return b64encode(part).decode() if isinstance(part, bytes) else part


def _count_control_characters(fields: _Fields) -> int:
    count = 0
    for name, value in fields:
        count += len(name.translate(None, delete=_NOT_CONTROL))
        if isinstance(value, bytes):
            count += len(value.translate(None, delete=_NOT_CONTROL))
    return count


def _read_fields(body: bytes, content_type: str, charset: str = "cp1252") -> _Fields | None:
    body = body.removeprefix(BOM_UTF8)
    if not content_type.lower().startswith(_MULTIPART):
        return [*(parse_form(body) or ())]
    boundary = _BOUNDARY.search(content_type)
    return _read_parts(body, (boundary[1] or boundary[2]).encode(), charset) if boundary else None


def _read_parts(body: bytes, boundary: bytes, charset: str) -> _Fields | None:
    """Read a multipart form (RFC 7578). Return None unless it is complete."""
    delimiter = b"\r\n--" + boundary
    # `end` is the position of the latest delimiter. At the start of the body, a delimiter needs no line break, so -2
    # stands for the two missing bytes.
    end = -2 if body.startswith(delimiter[2:]) else body.find(delimiter)
    if end == -1:
        return None
    fields: _Fields = []
    while True:
        start = end + len(delimiter)
        end = body.find(delimiter, start)
        if end < 0 or len(fields) == MAX_FORM_FIELDS:
            # Two hyphens follow the final delimiter.
            is_closed = body.startswith(b"--", start)
            return fields if is_closed else None
        blank_line = body.find(b"\r\n\r\n", start, end)
        if not start <= blank_line <= start + _MAX_PART_HEADER_BYTES:
            return None
        head, content = body[start:blank_line], body[blank_line + 4 : end]
        lines = (line.partition(":") for line in form_text(head, charset).split("\r\n"))
        headers = {name.lower(): value.strip() for name, _, value in lines}
        matches = _PARAMETER.findall(headers.get("content-disposition", ""))
        parameters = {name.lower(): quoted.replace('\\"', '"') or token for name, quoted, token in matches}
        if "name" not in parameters:
            return None
        if "filename" in parameters:
            file = {"filename": parameters["filename"], "content_type": headers.get("content-type")}
            fields.append((parameters["name"].encode(), {**file, "base64": content}))
        else:
            fields.append((parameters["name"].encode(), content))


def form_text(value: bytes, charset: str = "cp1252") -> str:
    """Decode UTF-8, or else `charset`, or else Windows-1252, which keeps every byte."""
    for attempt in ("utf-8", charset):
        with suppress(UnicodeDecodeError):
            return value.decode(attempt)
    return charmap_decode(value, "strict", WINDOWS_1252)[0]


def _as_utf8(value: bytes, charset: str) -> bytes:
    return value if find_invalid_utf8(value) is None else form_text(value, charset).encode()
