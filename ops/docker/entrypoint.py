#!/opt/relay/bin/python -I
"""The `relay` command of the default image: add the container's defaults, then run the installed command.

It comes first on the PATH, so it also serves `docker exec CONTAINER relay ...`, which skips an image's entrypoint.
"""

import os
import sys
from collections.abc import Mapping
from pathlib import Path

MAX_PORT = 65535
WRONG_USAGE = 2
WILDCARDS = {"*": "127.0.0.1", "0.0.0.0": "127.0.0.1", "[::]": "[::1]"}  # noqa: S104 - not an address to listen on
LOOPBACK = ("localhost", *WILDCARDS.values())


def is_ipv6_only(tables: Path = Path("/proc/net")) -> bool:
    """Return whether the container has IPv6 beyond loopback, and no IPv4 route."""
    try:
        routes, addresses = ((tables / name).read_text().splitlines() for name in ("route", "if_inet6"))
    except OSError:  # The kernel has no IPv6, or hides its tables.
        return False
    return not routes[1:] and any(line.split()[-1] != "lo" for line in addresses)


def container_defaults(environ: Mapping[str, str], command: str, *, ipv6_only: bool = False) -> dict[str, str]:
    """Return the settings to add. Raise `ValueError` if PORT is needed and invalid."""
    given = {name: text.strip() for name, text in environ.items() if text.strip()}
    defaults = {}
    if "RELAY_BIND" not in given:
        port = given.get("PORT", "8080")
        if not (port.isascii() and port.isdecimal() and 0 < int(port) <= MAX_PORT):
            raise ValueError(f"PORT is {port!r}: it must be a number from 1 to {MAX_PORT}")
        defaults["RELAY_BIND"] = f"*:{port}" if ipv6_only else f"0.0.0.0:{port}"
    host, _, port = (given | defaults)["RELAY_BIND"].rpartition(":")
    if command == "up" and port == "9091":
        defaults["RELAY_METRICS_BIND"] = "127.0.0.1:9092"
    host = WILDCARDS.get(host, host)
    if "RELAY_URL" not in given and host and port.isdecimal():
        scheme = "https" if "RELAY_TLS_CERT" in given else "http"
        defaults["RELAY_URL"] = f"{scheme}://{host}:{port}"
        # Any other address may belong to another server, or be reached through HTTP_PROXY.
        if host in LOOPBACK:
            defaults |= _own_key(given)
    return {name: text for name, text in defaults.items() if name not in given}


def _own_key(given: Mapping[str, str]) -> dict[str, str]:
    if "RELAY_API_KEY" in given or "RELAY_API_KEY_FILE" in given:
        return {}
    for name in ("api-key.current", "api-key"):
        generated = Path(given.get("RELAY_DATA_DIR", ".relay"), name)
        if os.access(generated, os.R_OK):
            return {"RELAY_API_KEY_FILE": str(generated)}
    names = {"RELAY_INITIAL_API_KEY": "RELAY_API_KEY", "RELAY_INITIAL_API_KEY_FILE": "RELAY_API_KEY_FILE"}
    return {client: given[initial] for initial, client in names.items() if initial in given}


def main(arguments: list[str]) -> None:
    """Replace this process with Relay."""
    if arguments[:1] == ["relay"]:  # Some platforms append their start command to the entrypoint.
        arguments = arguments[1:]
    command = arguments[0] if arguments else ""
    try:
        defaults = container_defaults(os.environ, command, ipv6_only=is_ipv6_only())
    except ValueError as error:
        print(error, file=sys.stderr)  # noqa: T201 - stderr is the container's log
        sys.exit(WRONG_USAGE)
    if command == "up":
        arguments = ["up", "--container", *arguments[1:]]
    program = Path(sys.executable).with_name("relay")
    os.execve(program, [program, *arguments], os.environ | defaults)  # noqa: S606 - the arguments need no shell


if __name__ == "__main__":
    main(sys.argv[1:])
