"""Write a request as a `curl` command that is safe to paste into a POSIX shell, whatever its body contains."""

from base64 import b64encode
from collections.abc import Mapping
from shlex import quote

MAX_INLINE_BYTES = 16 * 1024
"""The largest body that callers should put in a command. A larger one belongs in a file."""


def curl_command(method: str, url: str, headers: Mapping[str, str], body: bytes | str) -> str:
    """Return a command that sends the request. `body` is the exact bytes, or the name of a file that holds them."""
    lines = [f"curl --globoff -X {quote(method)} {quote(url)}"]
    # curl drops a header that is written as `Name:`, and sends `Name;` with an empty value.
    lines += [f"-H {quote(f'{name}: {value}' if value else f'{name};')}" for name, value in headers.items()]
    if isinstance(body, str):
        lines.append(f"--data-binary {quote(f'@{body}')}")
    elif (text := _printable_text(body)) is not None:
        lines.append(f"--data-raw {quote(text)}")
    else:
        lines[0] = f"echo {b64encode(body).decode()} | base64 -d | {lines[0]}"
        lines.append("--data-binary @-")
    return " \\\n  ".join(lines)


def _printable_text(body: bytes) -> str | None:
    """Decode a body, unless it has characters that a page, clipboard or terminal could change or act on."""
    try:
        text = body.decode()
    except UnicodeDecodeError:
        return None
    return text if text.replace("\n", "").isprintable() else None
