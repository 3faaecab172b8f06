"""Rewrite a dump's SQL so that it runs on any supported server, and in any schema.

Comments, function bodies and ordinary strings never change: each pattern also matches them whole, so that it cannot
match inside them. Table data does not pass through this module.
"""

import re

# An SQL identifier, with or without double quotes.
_NAME = r'(?:"(?:[^"]|"")+"|[\w$]+)'
_STRING = r"'(?:[^']|'')*+'"
# Text that must not change: a comment, a dollar-quoted function body or a string.
_TEXT = rf"--[^\n]*|(?P<tag>\$\w*\$)(?s:.*?)(?P=tag)|{_STRING}"
_ALTER_COLUMN = rf"ALTER (?:FOREIGN )?TABLE ONLY {_NAME}\.{_NAME} ALTER COLUMN {_NAME} SET"

_SERVER_SPECIFIC = re.compile(
    # Commands for psql, and a setting that PostgreSQL 15 and 16 lack.
    r"^(?P<unsupported>\\(?:un)?restrict \w+|SET transaction_timeout = 0;)$"
    # Column options, as in `... ALTER COLUMN id SET (n_distinct=-1);`.
    rf"|^(?P<column>{_ALTER_COLUMN}) \((?P<options>.*)\);$"
    rf"|^(?P<compression>{_ALTER_COLUMN} COMPRESSION \w+;)$"
    # Everything else that matches is left unchanged.
    rf"|{_TEXT}|{_NAME}",
    re.MULTILINE,
)
_PORTABLE_OPTIONS = ("n_distinct=", "n_distinct_inherited=")
"""The column options that every server has. Others, such as `pg_attver`, are one server's own bookkeeping."""

_SCHEMA_USES = re.compile(
    # A name in a string, as in `setval('public.ids', 1)` or `'public.events'::regclass`.
    rf"(?P<reference>(?<=pg_catalog\.setval\(){_STRING}|{_STRING}(?=::\"?reg[a-z]+))"
    # A function's search path.
    r'|^(?P<setting>    SET "?search_path"? TO )(?P<path>.*)'
    # The `qualifier` is the first part of a name such as `public.events`.
    rf"|{_TEXT}|(?<!\.)(?P<qualifier>{_NAME})(?=\.)|{_NAME}",
    re.MULTILINE,
)


def make_portable(script: str) -> str:
    """Remove the settings that only some versions or builds of PostgreSQL accept."""

    def replace(match: re.Match[str]) -> str:
        if match["column"]:
            options = [option for option in match["options"].split(", ") if option.startswith(_PORTABLE_OPTIONS)]
            return f"{match['column']} ({', '.join(options)});" if options else ""
        if match["compression"]:  # A server without this method uses its default.
            return f"DO $relay$ BEGIN {match[0]} EXCEPTION WHEN feature_not_supported THEN NULL; END $relay$;"
        return "" if match["unsupported"] else match[0]

    return _SERVER_SPECIFIC.sub(replace, script)


def move_to_schema(script: str, source: str, target: str) -> str:
    """Replace the schema in qualified names and in functions' search paths."""

    def replace(match: re.Match[str]) -> str:
        if match["reference"]:
            name = match[0][1:-1].replace("''", "'")  # A string that holds an object's qualified name.
            return _quote(move_to_schema(name, source, target), "'")
        if match["setting"]:
            return match["setting"] + match["path"].replace(_quote(source, "'"), _quote(target, "'"))
        if match["qualifier"] and unquote(match[0]) == source:
            return _quote(target, '"')
        return match[0]

    return script if source == target else _SCHEMA_USES.sub(replace, script)


def unquote(name: str) -> str:
    return name[1:-1].replace('""', '"') if name.startswith('"') else name


def _quote(text: str, mark: str) -> str:
    return mark + text.replace(mark, mark * 2) + mark
