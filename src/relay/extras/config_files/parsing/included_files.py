"""Read the scripts and schemas that a configuration names as `{file: PATH}`."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

from relay.domain.files.text import InvalidFile, decode_script
from relay.domain.transformations.script import MAX_CODE_LENGTH
from relay.extras.config_files.parsing.yaml_text import MAX_BYTES, Document, load

_MAX_SCRIPT_BYTES = 8 * MAX_CODE_LENGTH
"""A loose limit on the file, because one character of the script can take several bytes."""


def insert_scripts(document: Document, directory: Path) -> None:
    """Replace each transformation's `file` with a `code` field that holds the file's text.

    The `chat_transformation` of the settings becomes the text itself.

    Call this after expanding the document's variables, because JavaScript also uses `${name}`.
    """
    match document.value.get("settings"):
        case {"chat_transformation": {"file": file, **others}}:
            line = document.line(("settings", "chat_transformation", "file"))
            if others or not isinstance(file, str) or "\0" in file:
                raise InvalidFile("Set only `file`, to a script's path.", line)
            document.value["settings"]["chat_transformation"] = _read(directory / file, line, _decode_script)
        case _:
            pass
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
                endpoint["transformation"]["code"] = _read(directory / file, line, _decode_script)
            case _:
                pass


def insert_schemas(document: Document, directory: Path) -> None:
    """Replace each schema that has only a `file` with the content of that JSON or YAML file."""

    def insert(parent: dict[str, Any], *path: str) -> None:
        schema = parent.get(path[-1])
        if not isinstance(schema, dict) or list(schema) != ["file"]:
            return
        file, line = schema["file"], document.line((*path, "file"))
        if not isinstance(file, str) or "\0" in file:
            raise InvalidFile("Set `file` to a schema's path.", line)
        parent[path[-1]] = _read(directory / file, line, load).value

    if isinstance(schemas := document.value.get("schemas"), dict):
        for name in schemas:
            insert(schemas, "schemas", name)
    for name, entry in _objects(document.value.get("event_types")):
        insert(entry, "event_types", name, "payload_schema")
        for channel, docs in _objects(entry.get("channels")):
            insert(docs, "event_types", name, "channels", channel, "payload_schema")


def _objects(mapping: object) -> list[tuple[str, dict[str, Any]]]:
    """Return the members that are objects. The server rejects the others."""
    members = mapping.items() if isinstance(mapping, dict) else ()
    return [(name, member) for name, member in members if isinstance(member, dict)]


def _decode_script(data: bytes) -> str:
    if len(data) > _MAX_SCRIPT_BYTES:
        raise InvalidFile(f"The script is too long. Use at most {MAX_CODE_LENGTH:,} characters.")
    return decode_script(data)


def _read[T](path: Path, line: int | None, decode: Callable[[bytes], T]) -> T:
    try:
        with path.open("rb") as opened:
            return decode(opened.read(MAX_BYTES + 1))  # The extra byte tells `decode` that the file is too large.
    except OSError as error:
        raise InvalidFile(f"Cannot read {path}: {error.strerror}.", line) from error
    except InvalidFile as error:
        raise InvalidFile(error.describe(str(path)), line) from error
