"""The `relay-outbox` command."""

import argparse
import logging
import os
import re
import sys
from collections.abc import Sequence
from typing import Any, NoReturn

import httpx

from relay_client import Relay, RelayError, inbox, outbox
from relay_client._certificate import CertificateTransport
from relay_client._operations import counted, log

_PROGRAM = "relay-outbox"


class _StoreOnce(argparse.Action):
    """The action of an option that has one value. argparse's own keeps the last of several."""

    def __call__(
        self, _: argparse.ArgumentParser, namespace: argparse.Namespace, values: object, _flag: str | None = None
    ) -> None:
        given: set[str] = vars(namespace).setdefault("given_options", set())
        if self.dest in given:
            raise argparse.ArgumentError(self, "it has one value, so pass it once")
        given.add(self.dest)
        setattr(namespace, self.dest, values)


class _Parser(argparse.ArgumentParser):
    """A parser that rejects a repeated option, and whose errors do not repeat a misplaced database URL."""

    def __init__(self, **options: Any) -> None:
        super().__init__(**options)
        self.register("action", None, _StoreOnce)

    def error(self, message: str) -> NoReturn:
        if message.startswith(("unrecognized arguments", "ambiguous option")):
            problem, _, arguments = message.partition(":")
            message = " ".join([problem, *re.findall(r"(?<= )--[a-z-]+", arguments)])
        super().error(re.sub(r"""(?s):? ['"].*[:=@].*""", "", message))


def positive_integer(text: str) -> int:
    if not 0 < int(text) < 2**63:
        raise ValueError(text)
    return int(text)


def _parser(program: str) -> argparse.ArgumentParser:
    parser = _Parser(prog=program, description="Manage a transactional outbox for Relay.")
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("schema", help="print the SQL that creates the outbox, relay_enqueue and the inbox")
    create = commands.add_parser("create-tables", help="run that SQL, which keeps and repairs existing tables")
    forward = [_add_forward(commands)] if program == _PROGRAM else []  # Relay's own command is `relay forward`.
    status = commands.add_parser("status", help="count the rows, and list the rejected ones")
    status.add_argument("--json", action="store_true", help="print JSON")
    status.add_argument("--limit", type=positive_integer, default=20, help="rejected rows to list (default: 20)")
    retry = commands.add_parser("retry", help="make the forwarder post rejected rows again now")
    discard = commands.add_parser("discard", help="delete rejected rows, so that their events are never sent")
    for command in (retry, discard):
        rows = command.add_mutually_exclusive_group(required=True)
        rows.add_argument("ids", nargs="*", type=positive_integer, default=[], metavar="ID", help="rows from `status`")
        rows.add_argument("--tenant", help="every rejected row of this tenant")
        rows.add_argument("--all", action="store_true", help="every rejected row")
    scope = discard.add_mutually_exclusive_group()
    scope.add_argument("--blocked", action="store_true", help="also match rows that wait behind a rejected row")
    scope.add_argument("--subject", help="match only the rejected rows with this subject; needs --tenant or --all")
    # For Relay's own command, DATABASE_URL is Relay's database.
    variable = "DATABASE_URL" if program == _PROGRAM else "OUTBOX_DATABASE_URL"
    for command in (create, *forward, status, retry, discard):
        command.add_argument(
            "--database-url",
            default=os.environ.get(variable),
            required=not os.environ.get(variable),
            help=f"your application's PostgreSQL database (default: {variable})",
        )
    return parser


def _add_forward(commands: argparse._SubParsersAction[_Parser]) -> _Parser:
    forward = commands.add_parser(
        "forward",
        help="post committed events to Relay",
        epilog=(
            "The API key is read from RELAY_API_KEY. To sign, set RELAY_SOURCE and RELAY_SOURCE_SECRET. To present a "
            "client certificate, set RELAY_CLIENT_CERT and RELAY_CLIENT_KEY. SSL_CERT_FILE names a private CA."
        ),
    )
    forward.add_argument(
        "--url",
        default=os.environ.get("RELAY_URL", "http://127.0.0.1:8080"),
        help="Relay's URL (default: RELAY_URL, or else http://127.0.0.1:8080)",
    )
    forward.add_argument("--once", action="store_true", help="exit when no row is left to forward, or on an error")
    forward.add_argument("--batch-size", type=int, default=500, help="maximum events per request (default: 500)")
    forward.add_argument("--poll-seconds", type=float, default=0.2, help="interval between idle polls (default: 0.2)")
    return forward


def _variable(name: str) -> str | None:
    return os.environ.get(name, "").strip() or None


def _transport(url: str) -> CertificateTransport:
    """Trust the certificate authorities that the environment names, and present its client certificate, if any."""
    certificate, key = _variable("RELAY_CLIENT_CERT"), _variable("RELAY_CLIENT_KEY")
    if key and not certificate:
        raise ValueError("RELAY_CLIENT_KEY requires a certificate. Also set RELAY_CLIENT_CERT.")
    if certificate and not url.lower().startswith("https:"):
        raise ValueError("RELAY_CLIENT_CERT requires TLS. Use https:// in Relay's URL.")
    return CertificateTransport(url, certificate, key)


def _forward(args: argparse.Namespace) -> None:
    from relay_client._forwarder import stop_on_signals  # noqa: PLC0415 - psycopg is optional

    logging.basicConfig(format="%(asctime)s %(levelname)s %(message)s")
    log.setLevel(logging.INFO)
    stop = stop_on_signals()
    api_key, source, secret = map(_variable, ("RELAY_API_KEY", "RELAY_SOURCE", "RELAY_SOURCE_SECRET"))
    if bool(source) != bool(secret):
        raise ValueError("Set both RELAY_SOURCE and RELAY_SOURCE_SECRET, or neither.")
    if not (api_key or source or _variable("RELAY_CLIENT_CERT")):
        log.warning("RELAY_API_KEY is not set. If Relay returns 401, set it to a key with the `ingest` scope.")
    with httpx.Client(transport=_transport(args.url), trust_env=False) as http:
        relay = Relay(args.url, api_key, http_client=http, source=source, signing_secret=secret)
        log.info("Forwarding the outbox.")
        options = {"once": args.once, "batch_size": args.batch_size, "poll_seconds": args.poll_seconds}
        count = outbox.forward(args.database_url, relay, stop=stop, **options)
    log.info("Stopped after forwarding %s.", counted(count, "event"))


def _run_on_database(args: argparse.Namespace) -> str:
    from relay_client import _outbox_commands as commands  # noqa: PLC0415 - psycopg is optional

    url = args.database_url
    match args.command:
        case "forward":
            _forward(args)
        case "create-tables":
            commands.create_tables(url)
        case "status":
            return commands.status(url, args.limit, as_json=args.json) + "\n"
        case "retry":
            return commands.retry(url, args.ids, args.tenant) + "\n"
        case _:
            return commands.discard(url, args.ids, args.tenant, args.subject, blocked=args.blocked) + "\n"
    return ""


def run(arguments: Sequence[str], program: str) -> str:
    """Run a subcommand, and return its output. Raise `SystemExit` on failure, and after printing help."""
    args = _parser(program).parse_args(arguments)
    if args.command == "schema":
        statements = (*outbox._GUARDED_SCHEMA, *inbox.SCHEMA)
        return "".join(f"{statement};\n" for statement in statements)
    try:
        import psycopg  # noqa: PLC0415 - psycopg is optional
    except ImportError:
        sys.exit("This command needs psycopg. Install it with: pip install 'psycopg[binary]'")
    from relay_client._outbox_survey import OutboxElsewhere  # noqa: PLC0415 - psycopg is optional

    try:
        return _run_on_database(args)
    except httpx.InvalidURL:  # Its message can quote part of a password.
        sys.exit("Error: Relay's URL is malformed. Check --url or RELAY_URL.")
    except OutboxElsewhere as error:
        sys.exit(f"Error: {error}")
    except psycopg.errors.UndefinedTable:
        sys.exit(f"This database has no outbox. Check --database-url, or run: {program} create-tables")
    except (psycopg.errors.DuplicateTable, psycopg.errors.ObjectNotInPrerequisiteState) as error:
        sys.exit(f"Error: {error.diag.message_primary}")
    except (psycopg.Error, RelayError, ValueError) as error:
        sys.exit(f"Error: {error}")


def main() -> None:
    sys.stdout.write(run(sys.argv[1:], _PROGRAM))


if __name__ == "__main__":
    main()
