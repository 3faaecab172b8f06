"""`relay keys reencrypt`: re-encrypt stored secrets with the newest key.

Without --give-up, the exit code is 0 only if every secret in use can be decrypted.
"""

from __future__ import annotations

import asyncio
from typing import Any

import click

from relay.admin.reencryption import Reencrypted, reencrypt
from relay.app.wiring.key_warnings import called
from relay.cli.errors import DONE, FAILED, WRONG_USAGE, CommandFailed
from relay.cli.input.options import example, json_option
from relay.cli.input.settings import read_settings
from relay.cli.output.escaping import printable
from relay.cli.output.progress import LateBar
from relay.cli.output.streams import Streams
from relay.domain import ids
from relay.process.errors import CannotRun
from relay.settings import SettingsError
from relay.store.encryption.reencryption import StoredKey, User

_QUICK = 2_000
"""Up to this many secrets are re-encrypted too quickly to need a progress bar."""

_NAMED = 20
"""Maximum number of unreadable secrets listed on stderr. The JSON output lists all of them."""

_KINDS = {"endpoint": ids.ENDPOINT, "source": ids.SOURCE}


@click.command(
    "reencrypt",
    epilog=example('RELAY_SECRET_KEYS="$NEW,$OLD" relay keys reencrypt', "relay keys reencrypt --give-up"),
)
@click.option("--give-up", is_flag=True, help="Allow Relay to start without encryption keys that are lost.")
@json_option
@click.pass_obj
def reencrypt_secrets(streams: Streams, give_up: bool) -> int:
    """Re-encrypt all stored secrets with the newest key in RELAY_SECRET_KEYS.

    Connects directly to the database. Gateways and dispatchers can keep running, but all of them must already have the
    new key. You can interrupt the command and run it again. It lists the keys that are no longer needed.

    If some secrets cannot be decrypted, it re-encrypts the rest, lists the affected endpoints and sources, and exits
    with 1. If their key is lost, use --give-up to let Relay start without it, then rotate those secrets.
    """
    settings = read_settings()
    bar = LateBar(streams, "re-encrypted", short=_QUICK)
    try:
        found = asyncio.run(reencrypt(settings, give_up=give_up, tell=bar.tell, say=streams.note))
    except SettingsError as fault:
        raise CommandFailed(str(fault), WRONG_USAGE) from fault
    except CannotRun as fault:
        raise CommandFailed(str(fault)) from fault
    finally:
        bar.close()
    streams.done("the secrets were re-encrypted")
    if streams.json:
        streams.document(_document(found))
    else:
        for line in _lines(found):
            streams.line(line)
    if advice := _advice(found):
        streams.note(advice)
    if found.unreadable or found.lost:
        streams.fault(_trouble(found))
    return DONE if give_up or not (found.unreadable or found.lost) else FAILED


def _lines(found: Reencrypted) -> list[str]:
    """Describe the result and list the keys that can be removed."""
    retired = [called(key) for key in found.keys if key.is_retired]
    if len(found.keys) == 1 and not found.given_up:
        return ["Nothing to do: RELAY_SECRET_KEYS or the key file contains only one key."]
    lines = [f"Re-encrypted {_number(found.sealed_anew)}. All readable secrets now use key 1."]
    if retired:
        rest = "Remove only this key from RELAY_SECRET_KEYS or the key file."
        lines += [f"No longer needed: {each}. {rest}" for each in retired]
    if found.given_up:
        lines.append(f"Gave up {found.given_up} lost key{'' if found.given_up == 1 else 's'}. Relay can now start.")
    return lines


def _advice(found: Reencrypted) -> str | None:
    """Return advice about keys that have never encrypted anything, or None if there are none."""
    if not found.never_used:
        return None
    names = " and ".join(called(key) for key in found.never_used)
    if found.sealed_anew:
        return f"Never used: {names}. Keep it if you plan to rotate to it next."
    return f"The first key was already in use. Never used: {names}. Check that the new key is listed first."


def _document(found: Reencrypted) -> dict[str, Any]:
    return {
        "reencrypted": found.sealed_anew,
        "unreadable": [
            {
                "kind": each.kind,
                "id": ids.write(_KINDS[each.kind], each.id),
                "tenant": each.tenant,
                "name": each.name,
                "secret": "previous" if each.is_previous else "current",
            }
            for each in found.unreadable
        ],
        "unreadable_unused": found.unused,
        "lost_keys": found.lost + found.given_up,
        "given_up_keys": found.given_up,
        "keys": [
            {"position": key.position, "fingerprint": key.fingerprint, "state": _state(key)} for key in found.keys
        ],
    }


def _state(key: StoredKey) -> str:
    if key.is_retired:
        return "retired"
    if key.position == 1:
        return "in_force"
    return "sealed" if key.has_sealed else "never_used"


def _trouble(found: Reencrypted) -> str:
    """List the unreadable secrets and the remedy in one line."""
    users = [printable(_called(each)) for each in found.unreadable[:_NAMED]]
    more = ", …" if len(found.unreadable) > _NAMED else ""
    what = f"No key can decrypt {_number(len(found.unreadable))} ({', '.join(users)}{more})"
    if not found.lost:
        return f"{what}. Replace each with `relay endpoints rotate-secret` or `relay sources rotate`."
    return (
        f"{what}. Add the key that encrypted them to RELAY_SECRET_KEYS. If it is lost, run `relay keys "
        "reencrypt --give-up`, then replace each secret with `relay endpoints rotate-secret` or `relay "
        "sources rotate`."
    )


def _called(user: User) -> str:
    return f"{user.kind} {user.name} of {user.tenant}{', previous secret' if user.is_previous else ''}"


def _number(secrets: int) -> str:
    return f"{secrets:,} secret{'' if secrets == 1 else 's'}"
