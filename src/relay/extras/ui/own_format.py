"""Describe an endpoint's custom signature format, and generate Python and Node code that verifies it.

`hmac` is the endpoint's field of that name, and `scheme` is its parsed form. `scheme.signed_text` is a template such as
`{timestamp}.{body}`. The signature header can be a list, such as `t=1700000000,v1=abc`, where `t=` is the
`timestamp_prefix` and `v1=` is the `prefix`. The `joiner` stands between the items, unless the scheme has a
`separator`.
"""

import json
from collections.abc import Iterator, Mapping
from typing import Any

from relay.domain.endpoints.own_format import parse_format
from relay.domain.vendors.signatures.schemes import HEADER_PLACEHOLDER, PLACEHOLDER, Hmac
from relay.extras.ui.wording import duration

_TIME_NAMES = {"seconds": "Unix seconds", "milliseconds": "Unix milliseconds", "iso8601": "ISO 8601"}
_ENCODING_NAMES = {"hex": "lowercase hex", "hex_uppercase": "uppercase hex", "base64": "standard base64 with padding"}
_SEPARATOR_NAMES = {" ": "A space", ",": "A comma", ";": "A semicolon"}
_KEY_NAMES = {
    "text": "The UTF-8 bytes of the whole signing secret, including any whsec_ prefix. Do not decode it.",
    "hex": "The signing secret, decoded from hex.",
    "base64": "The signing secret without any whsec_ prefix, decoded from base64.",
}

# Source code that decodes the secret, by key encoding.
_PYTHON_KEY = {
    "text": "secret.encode()",
    "hex": "bytes.fromhex(secret)",
    "base64": 'base64.b64decode(secret.removeprefix("whsec_") + "==")',
}
_NODE_KEY = {
    "text": "secret",
    "hex": 'Buffer.from(secret.replaceAll(" ", ""), "hex")',
    "base64": 'Buffer.from(secret.replace(/^whsec_/, ""), "base64")',
}

# Source code that converts the request's timestamp to Unix seconds, by timestamp format.
_PYTHON_SECONDS = {
    "seconds": "int(stamp)",
    "milliseconds": "int(stamp) / 1000",
    "iso8601": 'datetime.datetime.fromisoformat(stamp.replace("Z", "+00:00")).timestamp()',
}
_NODE_SECONDS = {
    "seconds": "Number(stamp)",
    "milliseconds": "Number(stamp) / 1000",
    "iso8601": "Date.parse(stamp) / 1000",
}

_USAGE = "Pass the raw request body, before you parse it as JSON."
_ROTATION = "During a rotation, accept a request if either secret verifies it."


def format_facts(hmac: Mapping[str, Any]) -> Iterator[tuple[str, str, str]]:
    """Yield the label, the literal text and the explanation of each part of a format."""
    scheme = parse_format(hmac)
    joiner = scheme.separator or scheme.joiner
    timestamp_item = f"{scheme.timestamp_prefix}{{timestamp}}{joiner}" if scheme.timestamp_prefix else ""
    before_signature = timestamp_item + scheme.prefix
    yield "Header", f"{hmac['header']}: {before_signature}{{signature}}", ""
    encoding = _ENCODING_NAMES[hmac.get("encoding") or "hex"]
    algorithm = f"HMAC-{scheme.algorithm.upper()}"
    yield "Signature", "", f"The {algorithm} of the signed text, in {encoding}. Compare it in constant time."
    yield "Key", "", _KEY_NAMES[_key_encoding(hmac)]
    yield from signed_text_facts(hmac)
    if scheme.lists_signatures:
        second_prefix = "" if scheme.shares_prefix else scheme.prefix
        both = f"{before_signature}{{new}}{joiner}{second_prefix}{{old}}"
        separator = _SEPARATOR_NAMES.get(joiner, f'The text "{joiner}"')
        yield "During a rotation", both, f"{separator} separates the signatures. Accept the request if any matches."


def signed_text_facts(hmac: Mapping[str, Any]) -> Iterator[tuple[str, str, str]]:
    """Yield the facts about the signed text and its placeholders."""
    scheme = parse_format(hmac)
    template = json.dumps(scheme.signed_text)[1:-1]  # Escape line breaks, but add no quotes.
    yield "Signed text", template, "" if template == scheme.signed_text else "Backslash escapes are as in JSON."
    for part in dict.fromkeys(_parts(scheme)):
        if part.startswith(HEADER_PLACEHOLDER):
            yield "Signed header", part, f"is the value of the {_header_name(part)} header."
    yield "Body", "{body}", "is the raw bytes of the request's body, before you parse them."
    if scheme.signs_url:
        yield "URL", "{url}", "is the full URL that the request was sent to."
    if "{timestamp}" in scheme.signed_text:
        place = (
            "the time in the signature's header"
            if scheme.timestamp_prefix
            else f"the {hmac['timestamp_header']} header"
        )
        limit = f"Reject the request if this is more than {duration(scheme.tolerance_seconds)} in the past or future."
        yield "Timestamp", "{timestamp}", f"is {place}, in {_TIME_NAMES[_time_format(hmac)]}. {limit}"
    if scheme.timestamp_header and (scheme.timestamp_prefix or "{timestamp}" not in scheme.signed_text):
        unit = _time_format(hmac, "timestamp_header_format")
        yield "Timestamp header", hmac["timestamp_header"], f"in {_TIME_NAMES[unit]}"


def python_code(hmac: Mapping[str, Any], secret: str) -> str:
    """Return the source code of a Python module whose `verify` function checks a request's signature.

    The generated code compares only the end of each item in the signature header, which skips any prefix.
    """
    scheme = parse_format(hmac)

    def header_code(name: str) -> str:
        return f'headers.get({json.dumps(name.lower())}, "")'

    def part_code(text: str) -> str:
        if text.startswith(HEADER_PLACEHOLDER):
            return f'{header_code(_header_name(text))}.encode("latin-1")'
        placeholders = {"{body}": "body", "{timestamp}": "stamp.encode()", "{url}": "url.encode()"}
        return placeholders.get(text, f"b{json.dumps(text)}")

    signature_header = header_code(scheme.header)
    condition = "is_signed"
    if scheme.timestamp_prefix:
        signature_header += f".removeprefix({json.dumps(scheme.timestamp_prefix)})"
    items = f"{signature_header}.split({_quoted_joiner(scheme)})" if _is_list(scheme) else f"[{signature_header}]"
    lines = ["headers = {name.lower(): value for name, value in headers.items()}", f"items = {items}"]
    if "{timestamp}" in scheme.signed_text:
        stamp = "items[0]" if scheme.timestamp_prefix else header_code(scheme.timestamp_header or "")
        lines.append(f"stamp = {stamp}")
        signed_at = _PYTHON_SECONDS[_time_format(hmac)]
        condition += f" and abs(time.time() - {signed_at}) <= {scheme.tolerance_seconds:.0f}"
    in_hex = "digest.hex().upper().encode()" if scheme.is_uppercase else "digest.hex().encode()"
    lines += [
        f"message = {' + '.join(map(part_code, _parts(scheme)))}",
        f'digest = hmac.digest({_PYTHON_KEY[_key_encoding(hmac)]}, message, "{scheme.algorithm}")',
        f"expected = {in_hex if scheme.encoding == 'hex' else 'base64.b64encode(digest)'}",
        "is_signed = any(hmac.compare_digest(expected, each.encode()[-len(expected):]) for each in items)",
        f"return {condition}",
    ]
    body = "".join(f"    {line}\n" for line in lines)
    modules = ", ".join(name for name in ("base64", "datetime", "hmac", "time") if f"{name}." in body)
    preamble = f"import {modules}\n\nSECRET = {json.dumps(secret, ensure_ascii=False)}"
    preamble += f"\n\n\n# {_USAGE}\n# {_ROTATION}\n"
    return f"{preamble}def verify({_parameters(scheme)}, secret=SECRET):\n{body}"


def node_code(hmac: Mapping[str, Any], secret: str) -> str:
    """Return the same as `python_code`, for Node."""
    scheme = parse_format(hmac)

    def header_code(name: str) -> str:
        return f'headers[{json.dumps(name.lower())}] ?? ""'

    def part_code(text: str) -> str:
        if text.startswith(HEADER_PLACEHOLDER):
            return f'{header_code(_header_name(text))}, "latin1"'
        return {"{body}": "body", "{timestamp}": "stamp", "{url}": "url"}.get(text, json.dumps(text))

    signature_header = f"({header_code(scheme.header)})"
    condition = "isSigned"
    if scheme.timestamp_prefix:
        signature_header += f'.replace({json.dumps(scheme.timestamp_prefix)}, "")'
    items = f"{signature_header}.split({_quoted_joiner(scheme)})" if _is_list(scheme) else f"[{signature_header}]"
    lines = [f"const items = {items};"]
    if "{timestamp}" in scheme.signed_text:
        stamp = "items[0]" if scheme.timestamp_prefix else header_code(scheme.timestamp_header or "")
        lines.append(f"const stamp = {stamp};")
        signed_at = _NODE_SECONDS[_time_format(hmac)]
        condition += f" && Math.abs(Date.now() / 1000 - {signed_at}) <= {scheme.tolerance_seconds:.0f}"
    case = ".toUpperCase()" if scheme.is_uppercase else ""
    updates = "".join(f".update({part_code(text)})" for text in _parts(scheme))
    lines += [
        f'const hmac = createHmac("{scheme.algorithm}", {_NODE_KEY[_key_encoding(hmac)]}){updates};',
        f'const expected = Buffer.from(hmac.digest("{scheme.encoding}"){case});',
        "const given = items.map((each) => Buffer.from(each.slice(-expected.length)));",
        "const isSigned = given.some((each) => each.length === expected.length && timingSafeEqual(each, expected));",
        f"return {condition};",
    ]
    body = "".join(f"  {line}\n" for line in lines)
    preamble = (
        f'const {{ createHmac, timingSafeEqual }} = require("node:crypto");\n\nconst SECRET = {json.dumps(secret)};'
    )
    preamble += f"\n\n// {_USAGE}\n// {_ROTATION}\n"
    return f"{preamble}function verify({_parameters(scheme)}, secret = SECRET) {{\n{body}}}\n"


def _key_encoding(hmac: Mapping[str, Any]) -> str:
    return hmac.get("key_encoding") or "text"


def _time_format(hmac: Mapping[str, Any], field: str = "timestamp_format") -> str:
    """Return "seconds", "milliseconds" or "iso8601".

    "iso8601_milliseconds" becomes "iso8601", because ISO 8601 parsers read any precision.
    """
    name: str = hmac.get(field) or hmac.get("timestamp_format") or "seconds"
    return name.removesuffix("_milliseconds")


def _is_list(scheme: Hmac) -> bool:
    return scheme.lists_signatures or bool(scheme.timestamp_prefix)


def _quoted_joiner(scheme: Hmac) -> str:
    return json.dumps(scheme.separator or scheme.joiner)


def _parts(scheme: Hmac) -> list[str]:
    """Split the signed text into its placeholders and the literal text between them."""
    return [part for part in PLACEHOLDER.split(scheme.signed_text) if part]


def _header_name(placeholder: str) -> str:
    return placeholder[len(HEADER_PLACEHOLDER) : -1]  # The last character is the closing brace.


def _parameters(scheme: Hmac) -> str:
    return "headers, body, url" if scheme.signs_url else "headers, body"
