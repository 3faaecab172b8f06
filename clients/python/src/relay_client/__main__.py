"""The `relay-outbox` command."""

from __future__ import annotations

import argparse
import logging
import os
import signal
import sys
import threading

from relay_client import Relay, RelayError, inbox, outbox
from relay_client._database import libpq_url
from relay_client._operations import log


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="relay-outbox", description="Forward a transactional outbox to Relay.")
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("schema", help="print the SQL that creates the outbox and inbox tables")
    create = commands.add_parser("create-tables", help="create the outbox and inbox tables unless they exist")
    forward = commands.add_parser(
        "forward", help="post committed events to Relay", epilog="The API key is read from RELAY_API_KEY."
    )
    for command in (create, forward):
        command.add_argument(
            "--database-url",
            default=os.environ.get("DATABASE_URL"),
            required=not os.environ.get("DATABASE_URL"),
            help="your application's PostgreSQL database (default: DATABASE_URL)",
        )
    forward.add_argument(
        "--url",
        default=os.environ.get("RELAY_URL", "http://127.0.0.1:8080"),
        help="Relay's URL (default: RELAY_URL, or else http://127.0.0.1:8080)",
    )
    forward.add_argument("--once", action="store_true", help="exit when no row is left to forward, or on an error")
    forward.add_argument("--batch-size", type=int, default=500, help="maximum events per request (default: 500)")
    forward.add_argument("--poll-seconds", type=float, default=0.2, help="interval between idle polls (default: 0.2)")
    return parser


def _forward(args: argparse.Namespace) -> None:
    logging.basicConfig(format="%(asctime)s %(levelname)s %(message)s")
    log.setLevel(logging.INFO)
    stop = threading.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        # Setting the event in the handler itself could deadlock with a wait that the signal interrupted.
        signal.signal(number, lambda *_: threading.Thread(target=stop.set).start())
    with Relay(args.url, os.environ.get("RELAY_API_KEY")) as relay:
        log.info("Forwarding the outbox.")
        options = {"once": args.once, "batch_size": args.batch_size, "poll_seconds": args.poll_seconds}
        count = outbox.forward(args.database_url, relay, stop=stop, **options)
    log.info("Stopped after forwarding %d events.", count)


def main() -> None:
    args = _parser().parse_args()
    if args.command == "schema":
        sys.stdout.writelines(f"{statement};\n" for statement in (*outbox.SCHEMA, *inbox.SCHEMA))
        return
    try:
        import psycopg  # noqa: PLC0415 - psycopg is optional
    except ImportError:
        sys.exit("This command needs psycopg. Install it with: pip install 'psycopg[binary]'")
    try:
        if args.command == "forward":
            _forward(args)
        else:
            with psycopg.connect(libpq_url(args.database_url), connect_timeout=10) as connection:
                outbox.create_table(connection)
                inbox.create_table(connection)
    except psycopg.errors.UndefinedTable:
        sys.exit("This database has no outbox. Check --database-url, or run: relay-outbox create-tables")
    except (psycopg.Error, RelayError, ValueError) as error:
        sys.exit(f"Error: {error}")


if __name__ == "__main__":
    main()
