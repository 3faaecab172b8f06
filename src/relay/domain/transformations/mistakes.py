"""Name the likely mistakes in a script that runs without an error.

The code is searched with regular expressions, and is never parsed. A script declares `function handler(webhook)`, and
reshapes the request by changing the properties of that parameter.
"""

import re
from collections.abc import Iterable, Iterator
from itertools import islice

ENCODED_TWICE = "The body is a JSON string that contains JSON. To send an object, set `payload` without JSON.stringify."
CANCELS_LATEST = (
    "With `latest_only`, an event replaces the earlier ones before the script runs. If the script then cancels it, "
    "none of them is sent. Use a `filter` instead of `cancel`."
)

_MAX_WARNINGS = 10
# The properties that a script may change. The last two are inputs, to which it may give a default.
_EXPECTED = {"payload", "method", "url", "headers", "cancel", "env", "transformationsParams"}
# Advice for properties that scripts set by mistake, by their names in lowercase and without underscores.
_REMEDIES = {
    **dict.fromkeys(
        ("body", "data", "json", "payload", "rawbody", "text", "content"),
        "Set `payload` instead, or the endpoint gets the whole original event.",
    ),
    **dict.fromkeys(("path", "query", "parsedquery", "params", "uri", "url"), "Change `url` instead."),
    **dict.fromkeys(("header", "headers", "contenttype"), "Change `headers` instead."),
    **dict.fromkeys(("canceled", "cancelled", "skip", "drop"), "Set `cancel` instead."),
}
_GENERAL_REMEDY = "A script can change only `payload`, `method`, `url`, `headers` and `cancel`."

# A comment, string or regular expression. An unclosed one also matches, or the search would be quadratic.
_NOT_CODE = re.compile(
    r"//[^\n]*|/\*.*?(?:\*/|\Z)"
    r"|`(?:\\.|\$\{(?:[^`}]|`[^`]*+`?)*+|[^`])*+`?"
    r"""|(["'])(?:\\.|(?!\1)[^\n])*+\1?"""
    r"|(?<=[(,=:!&|?])\s*+/(?![/*])(?:\\.|\[(?:\\.|[^\]\n])*+|[^/\n])*+/?",
    re.DOTALL,
)
# Captures `webhook` in `function handler(webhook)` or `handler = (webhook) =>`.
_PARAMETER = re.compile(r"\b(?:function\s++handler|handler\s*+=(?:\s*+function)?)[\s(]*+([\w$]+)")
# Matches `webhook.body = ...`, `webhook.body.a[0] += ...` and `delete webhook.body`.
_CHANGE = re.compile(
    r"(?<![\w$.])(?P<delete>delete\s++)?(?P<owner>[\w$]++)\.(?P<name>[\w$]{1,64}+)"
    r"(?(delete)|(?:\.[\w$]++|\[[^\[\]]*+\])*+\s*+(?:\+|\|\||\?\?)?=(?!=))"
)
# An assignment to any object's `cancel`, or such a key in an object literal, unless the value is just `false`.
_CANCEL = re.compile(r"(?:\.cancel\s*+(?:\|\||\?\?)?=(?!=)|[{,]\s*+cancel\s*+(?::|(?=[,}])))(?!\s*+false *+[;,}\n])")
# These match `["body"]` and `{"body": ...}`, which are rewritten without quotes before strings are removed.
_QUOTED_MEMBER = re.compile(r"""\[(["'])(\w++)\1\]""")
_QUOTED_KEY = re.compile(r"""([{,]\s*+)(["'])(\w++)\2(?=\s*+:)""")
# Matches `return {...webhook, a: 1}` and `Object.assign(webhook, {a: 1})` up to the added keys. Captures `webhook`.
_EXTENSION = re.compile(r"(?:\breturn|=>)[\s(]*+\{\s*+\.\.\.([\w$]++)\s*+,|\bObject\.assign\(\s*+([\w$]++)\s*+,\s*+\{")
# An object literal's key (group `key`), an opening bracket (group `open`) or a closing bracket.
_KEY_OR_BRACKET = re.compile(r"(?<=[{,])\s*+(?P<key>[\w$]{1,64}+)(?=\s*+[:,}])|(?P<open>[(\[{])|[)\]}]")
# Matches the handler's declaration, up to its body.
_HANDLER = re.compile(r"\b(?:function\s++handler|handler\s*+=(?:\s*+function)?)\s*+(?:\([^()]*+\)|[\w$]++)\s*+(?:=>)?")
# The start of a function (group `function`), an opening bracket (group `open`), a closing one or a separator.
_STRUCTURE = re.compile(
    r"(?P<function>=>|\bfunction\b|\b(?!(?:if|for|while|switch|catch)\b)\w++(?=\s*+\([^()]*+\)\s*+\{))"
    r"|(?P<open>[(\[{])|[)\]},;]"
)
_RETURNED_VARIABLE = re.compile(r"\breturn\s++([\w$]++)\s*?[;}\n]")
# Matches `return {`, `out = {` and `return Object.assign({}, webhook, {`. Captures `out`.
_NEW_OBJECT = re.compile(
    r"(?:\breturn|(?<![\w$.])([\w$]++)\s*+=)[\s(]*+(?:Object\.assign\(\s*+\{\},\s*+[\w$]++,\s*+)?\{"
)


def property_warnings(changed: Iterable[str]) -> list[str]:
    """Return a warning for each changed property of the webhook object that Relay does not read."""
    ignored = [name for name in dict.fromkeys(changed) if name not in _EXPECTED]
    return [
        f"The script's change to `{name}` is ignored. {_remedy(name) or _GENERAL_REMEDY}"
        for name in ignored[:_MAX_WARNINGS]
    ]


def _remedy(name: str) -> str | None:
    return _REMEDIES.get(name.lower().replace("_", ""))


def ignored_changes(code: str) -> list[str]:
    """Describe each property that the handler itself sets and Relay does not read, without running the script."""
    return property_warnings(_set_by_handler(_without_strings(code)))


def code_warnings(code: str, *, latest_only: bool = False) -> list[str]:
    """Find likely mistakes without running the script, also in the functions that the handler may call."""
    code = _without_strings(code)
    warnings = property_warnings([*_changed_properties(code), *_set_by_handler(code)])
    return [*warnings, CANCELS_LATEST] if latest_only and _CANCEL.search(code) else warnings


def _without_strings(code: str) -> str:
    """Remove comments and strings, except those that name a property."""
    code = _QUOTED_MEMBER.sub(r".\2", code)
    code = _QUOTED_KEY.sub(r"\1\3", code)
    return _NOT_CODE.sub(" ", code)


def _set_by_handler(code: str) -> list[str]:
    """Return the properties that the handler's own statements set on its parameter or its result."""
    declaration = _HANDLER.search(code)
    if declaration is None:
        return []
    body = _own_statements(code, declaration.end())
    if not body.lstrip().startswith("{"):  # An arrow function returns its expression.
        body = f"return {body}"
    parameter = _PARAMETER.match(declaration[0])
    is_shadowed = parameter and re.search(rf"\b(?:const|let)\s++{re.escape(parameter[1])}(?![\w$])", body)
    if is_shadowed:
        return []
    # A result may copy inputs such as `eventType`, so only the known mistakes count in it.
    mistaken = [name for name in _result_properties(body) if _remedy(name)]
    return [*_changed_properties(declaration[0] + body), *mistaken]


def _own_statements(code: str, start: int) -> str:
    """Return the body of the function at `start`, without the functions in it, whose variables are their own."""
    kept, depth = [], 0
    function_depth = None  # The depth of the inner function that is being skipped.
    for token in _STRUCTURE.finditer(code, start):
        if function_depth is None:
            kept.append(code[start : token.start()])
        start = token.end()
        if token["function"]:
            function_depth = depth if function_depth is None else function_depth
            continue
        if token["open"]:
            depth += 1
        elif token[0] not in ",;":
            depth -= 1
        is_end = token[0] in "},;"
        if function_depth is not None and (depth < function_depth or (depth == function_depth and is_end)):
            # The closing brace of an inner function's block goes with that function.
            is_its_brace = depth == function_depth and token[0] == "}"
            function_depth = None
            if is_its_brace:
                continue
        if function_depth is None:
            kept.append(token[0])
        if depth <= 0 and is_end:
            return "".join(kept)
    return "".join(kept) + code[start:]


def _result_properties(body: str) -> Iterator[str]:
    """Yield the properties of the objects that a function builds and returns."""
    returned = set(_RETURNED_VARIABLE.findall(body))
    yield from (change["name"] for change in _CHANGE.finditer(body) if change["owner"] in returned)
    results = (found for found in _NEW_OBJECT.finditer(body) if found[1] is None or found[1] in returned)
    for result in islice(results, _MAX_WARNINGS):
        yield from _object_keys(body, result.end())


def _changed_properties(code: str) -> list[str]:
    """Return the properties of the handler's parameter that the code changes directly.

    Strings and comments must already be removed from `code`.
    """
    parameter = _PARAMETER.search(code)
    if parameter is None:
        return []
    names = [change["name"] for change in _CHANGE.finditer(code) if change["owner"] == parameter[1]]
    for extension in islice(_EXTENSION.finditer(code), _MAX_WARNINGS):
        if parameter[1] in extension.groups():
            names += _object_keys(code, extension.end())
    return names


def _object_keys(code: str, start: int) -> Iterator[str]:
    """Yield an object literal's own keys, from `start` to its closing brace."""
    depth = 0
    for token in _KEY_OR_BRACKET.finditer(code, start):
        if not token["key"]:
            depth += 1 if token["open"] else -1
        elif depth == 0:
            yield token["key"]
        if depth < 0:
            return
