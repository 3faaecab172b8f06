"""Choose the "prelude" for a script: the JavaScript files that run first and add features such as `URL`.

Compiling them takes much of a call's time, so a script gets only the features that its text suggests. After a
failed run, the engine can add two more features and try again: "python" for calls into Python, and "lenient" to
tolerate invalid formatting options.

The engine gives all code the same file name. To tell stack frames apart, the whole prelude is joined into line 1, and
the script starts on line 2. Prelude files therefore need semicolons, and their comments need lines of their own.
"""

import re
from functools import lru_cache
from pathlib import Path

import msgspec
import quickjs

from relay.domain.transformations.script import MAX_LOG_LINES, MAX_MESSAGE_LENGTH
from relay.sandbox.javascript.charsets import decode, find_charset
from relay.sandbox.javascript.hostnames import ascii_hostname
from relay.sandbox.javascript.long_numbers import Integers, may_round, may_round_decimal
from relay.sandbox.javascript.messages import Call
from relay.sandbox.javascript.time_zones import utc_offset


def _load(path: Path) -> str:
    lines = path.read_text(encoding="utf-8").splitlines()
    return " ".join(line for line in map(str.strip, lines) if not line.startswith("//"))


SOURCES = {path.stem: _load(path) for path in Path(__file__).with_name("prelude").glob("*.js")}
"""The code of each prelude file as one line, by the file's name without `.js`."""

_MENTIONS = {
    "Date": rb"Date",
    "random": rb"random",
    "console": rb"console",
    "Promise": rb"Promise|[aA]sync",
    "catch": rb"try|Promise|[aA]sync",
    "BigInt": rb"Big|\b\d\w*n\b",
    "JSON": rb"JSON",
    "conversion": rb"\bNumber\b|parseInt|parseFloat|isNaN|isFinite",
    "URL": rb"\bURL(SearchParams)?\b",
    "encoding": rb"Text(En|De)coder",
    "clone": rb"structuredClone",
}
"""Each feature, and a pattern for the code that may use it."""
_DYNAMIC_LOOKUP = re.compile(rb"globalThis|this\[|Math\[|\beval\b|\bFunction\b")
"""Code with one of these may use a global without naming it."""

_NON_GLOBAL_MENTIONS = {
    "locale": rb"toLocaleString|toLocale\w*+(?!\(\))|localeCompare",
    "RegExp": rb"RegExp\s*(\[|\.\s*(\$|last|input|left|right))",
    "timeZone": rb"timeZone|toLocale\w*String\([^(){,]*+,\s*+(?!\{)",
    "parse": rb"JSON(?!\.stringify)",
    "new digits": rb"atob|TextDecoder|fromCharCode|BigInt|\b\d+n\b",
    "rounding": rb"round|floor|ceil|trunc|toFixed|toPrecision|parseInt",
}
"""Like `_MENTIONS`, for features that are not globals. A dynamic lookup does not turn them on.

The last three only guide `exact_prelude`. "new digits" means that the script can make digits that are not in its input.
"""

_MODULES = {
    "Date": ("date_text",),
    "locale": ("locale_tag", "date_format", "number_format", "letter_case", "collation"),
    "URL": ("url", "search_params", "encoding"),
    "encoding": ("encoding",),
    "clone": ("clone",),
}
"""The files that each feature may load with `__require`."""

_LAZY_GLOBALS = {
    "URL": 'URL: "url", URLSearchParams: "search_params",',
    "encoding": 'TextEncoder: "encoding", TextDecoder: "encoding",',
    "clone": 'structuredClone: "clone",',
}
"""For each feature, JavaScript object members that map a global's name to the file that loads on its first use."""

_EAGER_FILES = {
    "Promise": "promise",
    "BigInt": "bigint",
    "catch": "memory",
    "locale": "locale",
    "RegExp": "regexp_statics",
}
"""For each feature, the file that runs before the script."""

_PYTHON_FUNCTIONS = {
    "__utcOffset": utc_offset,
    "__asciiHostname": ascii_hostname,
    "__charset": find_charset,
    "__decode": decode,
}
"""The Python functions that the prelude can call."""


@lru_cache(maxsize=64)
def used_features(code: bytes) -> frozenset[str]:
    """Return the features that `code` may use."""
    used = {name for name, pattern in _NON_GLOBAL_MENTIONS.items() if re.search(pattern, code)}
    if _DYNAMIC_LOOKUP.search(code):  # The code can then reach any name without mentioning it.
        used.update(_MENTIONS)
    else:
        used.update(name for name, pattern in _MENTIONS.items() if re.search(pattern, code))
    return frozenset(used)


def prepare(context: quickjs.Context, used: frozenset[str], call: Call) -> str:
    """Give `context` the modules for the `used` features, and return the code that installs those features.

    That code also removes every clock and source of randomness.
    """
    for feature in used.intersection(_MODULES):
        for name in _MODULES[feature]:
            context.set(f"__source_{name}", SOURCES[name])
    if needs_python(used):
        for name, function in _PYTHON_FUNCTIONS.items():
            context.add_callable(name, function)
    date = f"({SOURCES['date']})(Date, {call.epoch_milliseconds})" if "Date" in used else "null"
    random = f"({SOURCES['random']})({msgspec.json.encode(call.seed).decode()})" if "random" in used else "null"
    return f"Date = {date}; Math.random = {random}; delete performance;{_constant_prelude(used)}"


def needs_python(used: frozenset[str]) -> bool:
    """Return whether the prelude may call `_PYTHON_FUNCTIONS`. Formatting a date in a time zone needs them."""
    return "python" in used or used >= {"Date", "locale", "timeZone"}


@lru_cache(maxsize=64)
def _constant_prelude(used: frozenset[str]) -> str:
    """Return the part of the prelude that depends only on the features, and not on the call."""
    source = SOURCES["modules"] if used.intersection(_MODULES) else ""
    if "lenient" in used:
        source += "__isLenient = true;"
    if "console" in used:
        source += f"console = ({SOURCES['console']})({MAX_LOG_LINES}, {MAX_MESSAGE_LENGTH});"
    lazy_globals = "".join(members for feature, members in _LAZY_GLOBALS.items() if feature in used)
    if lazy_globals:
        source += f"({SOURCES['lazy_globals']})({{{lazy_globals}}});"
    return source + "".join(SOURCES[name] for feature, name in _EAGER_FILES.items() if feature in used)


def exact_prelude(
    given: bytes,
    used: frozenset[str] = frozenset(),
    literals: tuple[str, ...] = (),
    integers: Integers = Integers.EXACT,
) -> str | None:
    """Return code that stops JavaScript from rounding long numbers, or None if the script cannot encounter one.

    `given` is the script's input and code, and `literals` are the long integers in that code.

    The returned code evaluates to an object that replaces `JSON` for parsing the input and serializing the output. It
    is several times slower.

    `integers` says how to represent long integers. `EXACT` uses BigInts. `BOXED` uses objects that become doubles in
    arithmetic. `MIXED` uses BigInts for the input and the `literals`, and doubles for anything else that the script
    parses or converts.
    """
    parses_new_digits = used >= {"parse", "new digits"}
    if not (parses_new_digits or literals or may_round(given)):
        return None
    has_decimals = parses_new_digits or may_round_decimal(given)
    source = SOURCES["bigint"] + SOURCES["exact_numbers" if has_decimals else "exact_integers"]
    if integers is Integers.BOXED:
        source += SOURCES["boxed_integers"]
    if "rounding" in used:
        source += "var __rounds = true;"
    if "JSON" in used or "conversion" in used:
        source += f"var __literals = {msgspec.json.encode(literals).decode()};"
        source += f"var __doubles = {int(integers is Integers.MIXED)};"
    if "JSON" in used:
        source += SOURCES["exact_json"]
    if "conversion" in used and integers is not Integers.BOXED:
        source += SOURCES["exact_conversions"]
    return f"{source} __exact"
