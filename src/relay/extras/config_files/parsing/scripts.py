"""Read the script files that a configuration names in `transformation.file`."""

from __future__ import annotations

from pathlib import Path

from relay.domain.files.text import InvalidFile, decode_script
from relay.domain.transformations.script import MAX_CODE_LENGTH
from relay.extras.config_files.parsing.yaml_text import Document

_MAX_BYTES = 8 * MAX_CODE_LENGTH
"""A loose limit on the file, because one character of the script can take several bytes."""


def insert_scripts(document: Document, directory: Path) -> None:
    """Replace each transformation's `file` with a `code` field that holds the file's text.

    Call this after expanding the document's variables, because JavaScript also uses `${name}`.
    """
    endpoints = document.value.get("endpoints")
    if not isinstance(endpoints, dict):
        return
    for name, endpoint in endpoints.items():
        match endpoint:
            case {"transformation": {"file": file} as transformation}:
                line = document.line(("endpoints", name, "transformation", "file"))
                if "code" in transformation or not isinstance(file, str) or "\0" in file:
                    raise InvalidFile("Set either `file` to a script's path, or `code`.", line)
                del endpoint["transformation"]["file"]
                endpoint["transformation"]["code"] = _read(directory / file, line)
            case _:
                pass


def _read(path: Path, line: int | None) -> str:
    try:
        with path.open("rb") as opened:
            data = opened.read(_MAX_BYTES + 1)
        if len(data) <= _MAX_BYTES:
            return decode_script(data)
    except OSError as error:
        raise InvalidFile(f"Cannot read {path}: {error.strerror}.", line) from error
    except InvalidFile as error:
        raise InvalidFile(error.describe(str(path)), line) from error
    raise InvalidFile(f"{path} is too long. Use at most {MAX_CODE_LENGTH:,} characters.", line)
