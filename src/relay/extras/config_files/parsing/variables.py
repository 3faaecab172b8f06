"""Replace `${NAME}` in a file's text values with environment variables. `$${` stands for a literal `${`.

`${NAME:-***}` is optional. Without the variable it becomes the mask `***`, which keeps the stored value.
In a field that cannot hold text, the result is parsed as a number, boolean, list, object or null.

A `Path` is the sequence of keys that leads to a value: the section, the entry's name and then its fields, as in
`("endpoints", "ledger", "url")`.
"""

import re
from collections import Counter
from collections.abc import Callable, Mapping
from hashlib import sha256
from itertools import count

from relay.domain.egress.masking import MASK
from relay.domain.files.text import InvalidFile
from relay.extras.config_files.parsing.yaml_text import Document, Path, load_value
from relay.transports.registry import CREDENTIALS

# The escape `$${`, `${NAME}` or `${NAME:-***}`. A malformed reference matches as a bare `${`, without a name.
_REFERENCE = re.compile(r"\$\$\{|\$\{(?:(?P<name>[A-Za-z_][A-Za-z0-9_]*)(?P<optional>:-\*\*\*)?\})?")
# `$NAME`, which is probably a mistake.
_WITHOUT_BRACES = re.compile(r"(?<![\w$])\$([A-Za-z_][A-Za-z0-9_]*)")
# A `***` that can be replaced with a reference. One that follows a `$` cannot, because `$${` is the escape.
_MASK = re.compile(r"(?<!\$)\*\*\*")
_URL_FIELDS = (("url",), ("forward_to",), ("oauth2", "token_url"))
_CREDENTIAL_FIELDS = ("url", "forward_to", "secret", "headers", "oauth2", "tls", *CREDENTIALS)


def escape(value: object) -> object:
    """Escape each `${` in a value's text, so that it is not read as a variable."""
    return _map_text(value, (), lambda text, _: text.replace("${", "$${"))


def name_credentials(config: object) -> object:
    """Replace each masked credential in an export with an optional variable that is named after its path."""
    uses: Counter[str] = Counter()

    def count_use(path: Path) -> str:
        uses[_variable_name(path)] += 1
        return MASK

    def reference(path: Path) -> str:
        name = _variable_name(path)
        if uses[name] > 1:  # The endpoints `a-b` and `a_b` must not share a credential.
            name += "_" + sha256("\n".join(path).encode()).hexdigest()[:8].upper()
        return f"${{{name}:-{MASK}}}"

    # The first pass only counts the names, so that the second knows which ones collide.
    _map_masks(config, count_use)
    return _map_masks(config, reference)


def _variable_name(path: Path) -> str:
    """Return a name such as `ENDPOINT_LEDGER_SECRET`."""
    return re.sub("[^A-Z0-9]", "_", "_".join((path[0].removesuffix("s"), *path[1:])).upper())


def _map_masks(config: object, convert: Callable[[Path], str]) -> object:
    """Replace each mask in the credentials of endpoints and sources with the result of `convert` for its path.

    If one value has several masks, the second one's path ends in `2`, and so on.
    """

    def in_text(text: str, path: Path) -> str:
        if path[0] not in ("endpoints", "sources"):
            return text
        field_path = path[2:]  # The keys after the section and the entry's name.
        is_script_variable = field_path[:2] == ("transformation", "variables")
        if not (is_script_variable or field_path[0] in _CREDENTIAL_FIELDS):
            return text
        if field_path in _URL_FIELDS and text.endswith(f"/{MASK}"):
            # This mask hides the whole rest of the URL. End its variable's name in `_PATH`, to tell it apart from a
            # variable that holds only a token.
            path = (*path, "path")
        paths = (path if number == 1 else (*path, str(number)) for number in count(1))
        return _MASK.sub(lambda _: convert(next(paths)), text)

    return _map_text(config, (), in_text)


class Variables:
    """The variables that a file uses. Any of them may be a secret, so output must not show their values."""

    def __init__(self, environment: Mapping[str, str]) -> None:
        self._environment = environment
        self._references: dict[str, str] = {}  # The `${NAME}` that each value came from.
        self._paths: set[Path] = set()  # The fields that use a variable, and their ancestors.
        self._parsed: set[Path] = set()  # The fields whose expanded text became another type.
        self._unset: dict[Path, list[str]] = {}  # The optional variables without a value, by field.
        self.warnings: list[str] = []

    def expand(self, document: Document) -> Document:
        """Return the document with its references replaced. Raise `InvalidFile` if one has no value."""

        def expand_text(text: str, path: Path) -> object:
            if any(name.isupper() or name in self._environment for name in _WITHOUT_BRACES.findall(text)):
                # The text may be a literal password, so the warning does not quote it.
                place = f"{'.'.join(path)} (line {document.line(path)})"
                self.warnings.append(f"{place}: $NAME without braces is plain text. Write a variable as ${{NAME}}.")
            result = _REFERENCE.sub(lambda match: self._resolve(match, path, document.line(path)), text)
            return self._convert(result, text, path) if path in self._paths else result

        expanded = {key: _map_text(section, (key,), expand_text) for key, section in document.value.items()}
        # Do not redact a value that equals an entry's name, as a URL's path often does. The name is no secret, and
        # messages need it.
        for section in document.value.values():
            if isinstance(section, dict):
                for name in section:
                    self._references.pop(name, None)
        return Document(expanded, document.lines)

    def are_used_in(self, path: Path) -> bool:
        """Return whether the value at `path` contains a variable's value, or is part of one."""
        is_endpoint_url = path[::2] == ("endpoints", "url")  # The entry's name is between the two.
        # A source's `forward_to` becomes the URL of an endpoint with the same name.
        if is_endpoint_url and self.are_used_in(("sources", path[1], "forward_to")):
            return True
        if path in self._paths:
            return True
        # One variable can supply a whole list or object, and with it all the values inside.
        return any(path[:end] in self._parsed for end in range(len(path)))

    def unset_at(self, field: Path) -> list[str]:
        """Return the optional variables without a value in a field, such as `("endpoints", "ledger", "headers")`."""
        return [name for path, names in self._unset.items() if path[: len(field)] == field for name in names]

    def redact(self, message: str) -> str:
        """Replace each variable's value with its reference, unless it is only part of a word."""
        for value in sorted(self._references, key=len, reverse=True):
            escaped = ascii(value)[1:-1]  # The value as a Python literal, without the quotes.
            forms = "|".join(map(re.escape, (value, escaped)))
            message = re.sub(rf"(?i)(?<![a-z0-9])(?:{forms})(?![a-z0-9])", self._references[value], message)
        return message

    def _convert(self, text: str, template: str, path: Path) -> object:
        """Return the expanded `text` as the type that its field needs. `template` is the text before expansion."""
        value = load_value(text)
        if isinstance(value, str):
            return text
        # The request models are slow to import, and most files have only text in their variables.
        from relay.extras.config_files.parsing.field_types import accepted_types  # noqa: PLC0415 - see above

        types = accepted_types(path)
        if not types and path[2:3] == ("filter",):
            self.warnings.append(
                f"{'.'.join(path)}: A variable inside a filter is text. For another type, put the whole filter in one."
            )
        if not types or "string" in types:
            return text
        self._parsed.add(path)
        # Each string inside the parsed value may be a secret, so `redact` replaces it with the first reference.
        reference = next(match[0] for match in _REFERENCE.finditer(template) if match["name"])

        def remember(part: str, _path: Path) -> None:
            if part:
                self._references.setdefault(part, reference)

        _map_text(value, path, remember)
        return value

    def _resolve(self, match: re.Match[str], path: Path, line: int | None) -> str:
        """Return the text that replaces one match of `_REFERENCE`, and record the variable's use."""
        if match[0] == "$${":
            return "${"
        name = match["name"]
        if name is None:
            raise InvalidFile("Write a variable as ${NAME}, or write $${ for a literal ${.", line)
        # A secret that was read from a file often ends with a line break.
        value = self._environment.get(name, "").rstrip("\r\n")
        if not value and match["optional"]:
            self._unset.setdefault(path, []).append(name)
            return MASK
        if not value:
            raise InvalidFile(f"The variable {name} is unset or empty. Set it, or write $${{ for a literal ${{.", line)
        if value.encode(errors="replace").decode() != value:
            raise InvalidFile(f"The variable {name} is not valid UTF-8. Set it again.", line)
        self._references[value] = match[0]
        self._paths.update(path[: end + 1] for end in range(len(path)))
        return value


def _map_text(value: object, path: Path, convert: Callable[[str, Path], object]) -> object:
    """Copy a JSON value, and replace each string with the result of `convert` for it and its path."""
    if isinstance(value, dict):
        return {key: _map_text(field, (*path, key), convert) for key, field in value.items()}
    if isinstance(value, list):
        return [_map_text(item, (*path, str(index)), convert) for index, item in enumerate(value)]
    return convert(value, path) if isinstance(value, str) else value
