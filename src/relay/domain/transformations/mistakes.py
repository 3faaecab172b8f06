"""Name the likely mistakes in a script that runs without an error."""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import lru_cache

from relay.domain.transformations.script import FailureKind, ScriptFailure

BODY_FOR_PAYLOAD = ScriptFailure(
    FailureKind.INVALID_OUTPUT, "The script sets `body`, which Relay does not send. Set `payload` instead."
)
ENCODED_TWICE = "The body is a JSON string that contains JSON. To send an object, set `payload` without JSON.stringify."

_MAX_WARNINGS = 10
# A script may give its own inputs a default, so changes to the last two are no mistake.
_EXPECTED = {"payload", "method", "url", "headers", "cancel", "env", "transformationsParams"}
_REMEDIES = {
    **dict.fromkeys(("body", "data", "json", "payload", "rawbody", "text", "content"), "Set `payload` instead."),
    **dict.fromkeys(("path", "query", "parsedquery", "params", "uri", "url"), "Change `url` instead."),
    **dict.fromkeys(("header", "headers", "contenttype"), "Change `headers` instead."),
    **dict.fromkeys(("canceled", "cancelled", "skip", "drop"), "Set `cancel` instead."),
}
_GENERAL_REMEDY = "A script can change only `payload`, `method`, `url`, `headers` and `cancel`."

# An unclosed comment or string also matches, because failing would take quadratic time.
_NOT_CODE = re.compile(r"""//[^\n]*|/\*.*?(?:\*/|\Z)|`[^`]*`?|(["'])(?:\\.|(?!\1)[^\n])*+\1?""", re.DOTALL)
_PARAMETER = re.compile(r"\b(?:function\s++handler|handler\s*+=(?:\s*+function)?)[\s(]*+([\w$]+)")
_CHANGE = re.compile(
    r"(?<![\w$.])(?P<delete>delete\s++)?(?P<owner>[\w$]++)\.(?P<name>[\w$]{1,64}+)"
    r"(?(delete)|(?:\.[\w$]++|\[[^\[\]]*+\])*+\s*+(?:\+|\|\||\?\?)?=(?!=))"
)
_READS_BODY = re.compile(rb"""(?<!payload)(?:\.body\b|\[["']body["']\])(?!\s*+=(?!=))|\bbody\b[\w\s,:]{0,200}+}\s*+=""")
_WRITES_PAYLOAD = re.compile(rb"""\bdelete\s++[\w$]++\.payload\b|\.payload\b[\w$.\[\]"']{0,200}+\s*+=(?!=)""")


def property_warnings(changed: Iterable[str]) -> list[str]:
    """Return a warning for each changed property of the webhook object that Relay does not read."""
    return [
        f"Relay ignores the script's change to `{name}`. "
        + _REMEDIES.get(name.lower().replace("_", ""), _GENERAL_REMEDY)
        for name in dict.fromkeys(changed)
        if name not in _EXPECTED
    ][:_MAX_WARNINGS]


def code_warnings(code: str) -> list[str]:
    """Find ignored properties without running the script. Only direct changes to the handler's parameter show."""
    code = _NOT_CODE.sub(" ", code)
    parameter = _PARAMETER.search(code)
    if parameter is None:
        return []
    return property_warnings(each["name"] for each in _CHANGE.finditer(code) if each["owner"] == parameter[1])


@lru_cache(maxsize=64)
def only_writes_body(code: bytes) -> bool:
    """Return whether a script names `body`, but neither reads it as a variable nor visibly changes `payload`."""
    return b"body" in code and not (_READS_BODY.search(code) or _WRITES_PAYLOAD.search(code))
