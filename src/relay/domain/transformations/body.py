"""Encode a script's payload for the content type that the script or its endpoint declares.

- With a JSON type, the payload is sent as JSON.
- With any other type, a string is sent as its text, without quotes.
- With the form type, an object is sent as URL-encoded fields.
- Any other value is sent as JSON, which is also valid as plain text or YAML. It is rejected if the type is known to be
  another format, such as XML.
"""

import json
import re
from collections.abc import Mapping
from urllib.parse import urlencode

from relay.domain.events.charsets import CHARSET, KNOWN_CHARSET
from relay.domain.events.lazy_json import has_too_many_values
from relay.domain.events.unicode import well_formed

MAX_FORM_FIELDS = 10_000

_TOO_MANY_FIELDS = f"the form has over {MAX_FORM_FIELDS:,} fields; set `payload` to an encoded string"
_FORM = "application/x-www-form-urlencoded"
# Sequences of JSON values, such as `x-ndjson`, `jsonl` and `json-seq`, are text.
_JSON = re.compile(r"\bjson\b(?!-seq|-lines)")
# Media types for which JSON text would be wrong, such as "image/png" and "application/xml".
_OTHER_FORMAT = re.compile(
    r"^(multipart|image|audio|video)/"
    r"|\b(xml|html|csv|tab-separated-values|calendar|graphql|protobuf|msgpack|cbor|avro|pdf|g?zip)$"
)
# The charset in a declaration such as <?xml version="1.0" encoding="ISO-8859-1"?>.
_XML_ENCODING = re.compile(r"""<\?xml\s[^>]{0,100}?encoding\s*=\s*["']([\w-]+)""")


class InvalidBody(ValueError):
    """The payload cannot be sent with its content type. The message says how to fix the script."""


def find_content_type(headers: Mapping[str, str]) -> str:
    return next((value for name, value in headers.items() if name.lower() == "content-type"), "")


def media_type(content_type: str) -> str:
    return content_type.partition(";")[0].strip().lower()


def encode_body(payload: bytes, content_type: str) -> tuple[bytes, str]:
    """Return the body for a payload that is serialized as JSON, and the body's charset. Can raise `InvalidBody`."""
    kind = media_type(content_type)
    if _JSON.search(kind):
        return payload, "utf-8"
    if kind == _FORM and has_too_many_values(payload):
        raise InvalidBody(_TOO_MANY_FIELDS)
    text = payload.decode("utf-8-sig")
    form_fields = None
    is_string = text.lstrip().startswith('"')
    if is_string:
        text = json.loads(text)
    elif kind == _FORM:
        # Numbers are parsed as strings, so that they keep their original digits.
        form_fields = _form_fields(json.loads(text, parse_int=str, parse_float=str))
    elif _OTHER_FORMAT.search(kind):
        raise InvalidBody(f"`payload` cannot be converted to {kind}; set it to a string, or use a JSON Content-Type")

    declaration = CHARSET.search(content_type) or _XML_ENCODING.match(text)
    declared = declaration[1].lower() if declaration else "utf-8"
    # With a charset that Relay does not know, only ASCII text can be sent.
    charset = declared if KNOWN_CHARSET.fullmatch(declared) else "ascii"
    try:
        if form_fields is None:
            return well_formed(text).encode(charset), charset
        pairs = [(well_formed(name), well_formed(value)) for name, value in form_fields]
        return urlencode(pairs, encoding=charset).encode(), "ascii"
    except UnicodeEncodeError as error:
        character = f"U+{ord(error.object[error.start]):04X}"
        problem = f"The character {character} of `payload` cannot be encoded as {declared}"
        raise InvalidBody(f"{problem}; remove it, or use another charset") from None


def _form_fields(payload: object) -> list[tuple[str, str]]:
    """Return a form's fields. An array repeats its name, and null is an empty value."""
    # A Map or another collection is serialized as an empty object, and must not be sent as an empty form.
    if not isinstance(payload, dict) or not payload:
        raise InvalidBody("a form's `payload` must be a string, or a plain object with at least one field")
    fields: list[tuple[str, str]] = []
    for name, values in payload.items():
        for value in values if isinstance(values, list) else [values]:
            if isinstance(value, dict | list):
                raise InvalidBody(
                    f"the form field {name[:64]!a} is nested; convert it with JSON.stringify, or use names such as a[b]"
                )
            if len(fields) == MAX_FORM_FIELDS:
                raise InvalidBody(_TOO_MANY_FIELDS)
            if isinstance(value, str):
                fields.append((name, value))
            elif value is None:
                fields.append((name, ""))
            else:
                fields.append((name, str(value).lower()))  # Python writes `True` where JSON has `true`.
    return fields
