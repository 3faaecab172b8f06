"""`relay admin reencrypt`: re-encrypt stored secrets with the newest key.

Without --give-up, the exit code is 0 only if every secret in use can be decrypted.

In the result, `unreadable` lists the endpoints and sources ("users") whose secrets no key can decrypt. `unused` counts
the unreadable secrets that have no user. `lost` counts the missing keys that still prevent startup, and `given_up`
those that no longer do.
"""

import asyncio
from contextlib import closing
from typing import Any

import click

from relay.app.wiring.key_warnings import describe_key
from relay.cli.input.options import Command, example, json_option
from relay.cli.input.settings import DATABASE, read_settings, startup_errors
from relay.cli.output.escaping import printable
from relay.cli.output.progress import LazyProgressBar
from relay.cli.output.streams import Streams
from relay.command_errors import DONE, FAILED
from relay.domain import ids
from relay.domain.plurals import count_of
from relay.operations.reencryption import ReencryptionResult, reencrypt
from relay.store.encryption.reencryption import SecretUser, StoredKey

_PROGRESS_THRESHOLD = 2_000
"""A progress bar is shown only if there are more than this many secrets to re-encrypt."""

_MAX_LISTED = 20
"""Maximum number of unreadable secrets listed on stderr. The JSON output lists all of them."""

_ID_PREFIXES = {"endpoint": ids.ENDPOINT, "source": ids.SOURCE}


@click.command(
    "reencrypt",
    Command,
    epilog=example('RELAY_SECRET_KEYS="$NEW,$OLD" relay admin reencrypt', "relay admin reencrypt --give-up"),
)
@click.option(
    "--give-up", is_flag=True, help="Stop requiring lost encryption keys, so that Relay can start without them."
)
@json_option
@click.pass_obj
def reencrypt_secrets(streams: Streams, give_up: bool) -> int:
    """Re-encrypt all stored secrets with the newest key in RELAY_SECRET_KEYS.

    Connects directly to the database. Gateways and dispatchers can keep running, but all of them must already have the
    new key. You can interrupt the command and run it again. It lists the keys that are no longer needed.

    If some secrets cannot be decrypted, it re-encrypts the rest, lists the affected endpoints and sources, and exits
    with 1. If their key is lost, use --give-up to let Relay start without it, then rotate those secrets.
    """
    settings = read_settings(DATABASE)
    bar = LazyProgressBar(streams, "re-encrypted", threshold=_PROGRESS_THRESHOLD)
    with closing(bar), startup_errors():
        result = asyncio.run(reencrypt(settings, give_up=give_up, on_progress=bar.update, log=streams.note))
    streams.mark_done("the secrets were re-encrypted")
    if streams.json:
        streams.document(_document(result))
    else:
        for line in _summary_lines(result):
            streams.line(line)
    if advice := _unused_key_advice(result):
        streams.note(advice)
    if result.unreadable or result.lost:
        streams.error(unreadable_message(result))
        return DONE if give_up else FAILED
    return DONE


def _summary_lines(result: ReencryptionResult) -> list[str]:
    retired = [describe_key(key) for key in result.keys if key.is_retired]
    if len(result.keys) == 1 and not result.given_up:
        return ["Nothing to do: RELAY_SECRET_KEYS or the key file contains only one key."]
    lines = [f"Re-encrypted {count_of(result.reencrypted, 'secret')}. All readable secrets now use the first key."]
    if retired:
        hint = "Remove only this key from RELAY_SECRET_KEYS or the key file."
        lines += [f"No longer needed: {key}. {hint}" for key in retired]
    if result.given_up:
        lines.append(f"Relay no longer requires {count_of(result.given_up, 'lost encryption key')} and can now start.")
    return lines


def _unused_key_advice(result: ReencryptionResult) -> str | None:
    """Return advice about keys that have never encrypted anything, or None if there are none."""
    if not result.never_used:
        return None
    names = " and ".join(describe_key(key) for key in result.never_used)
    if result.reencrypted:
        return f"Unused keys: {names}. Keep an unused key if you plan to rotate to it."
    return (
        f"All readable secrets were already encrypted with the first key. Never used: {names}. If you are "
        "rotating keys, check that the new key is listed first."
    )


def _document(result: ReencryptionResult) -> dict[str, Any]:
    return {
        "reencrypted": result.reencrypted,
        "unreadable": unreadable_documents(result),
        "unreadable_unused": result.unused,
        "lost_keys": result.lost + result.given_up,
        "given_up_keys": result.given_up,
        "keys": [
            {"position": key.position, "fingerprint": key.fingerprint, "state": _state(key)} for key in result.keys
        ],
    }


def unreadable_documents(result: ReencryptionResult) -> list[dict[str, str]]:
    return [
        {
            "kind": user.kind,
            "id": ids.write(_ID_PREFIXES[user.kind], user.id),
            "tenant": user.tenant,
            "name": user.name,
            "secret": _secret_name(user),
        }
        for user in result.unreadable
    ]


def _secret_name(user: SecretUser) -> str:
    if user.is_config:
        return "credentials"
    return "previous" if user.is_previous else "current"


def _state(key: StoredKey) -> str:
    """Return a key's state for the JSON output. `in_force` is the newest key, and `sealed` an older one in use."""
    if key.is_retired:
        return "retired"
    if key.position == 1:
        return "in_force"
    return "sealed" if key.was_used else "never_used"


def unreadable_message(result: ReencryptionResult) -> str:
    users = [printable(_describe_user(user)) for user in result.unreadable[:_MAX_LISTED]]
    more = ", …" if len(result.unreadable) > _MAX_LISTED else ""
    summary = f"No key can decrypt {count_of(len(result.unreadable), 'secret')} ({', '.join(users)}{more})"
    commands = "`relay endpoints rotate-secret` or `relay sources rotate-secret`"
    if any(user.is_config for user in result.unreadable):
        commands += ", and enter the receivers' credentials again with `relay endpoints update`"
    if not result.lost:
        return f"{summary}. Replace each with {commands}."
    return (
        f"{summary}. Add the key that encrypted them to RELAY_SECRET_KEYS. If it is lost, run `relay admin "
        f"reencrypt --give-up`, then replace each secret with {commands}."
    )


def _describe_user(user: SecretUser) -> str:
    """Name the endpoint or source that uses a secret, and say which of its secrets it is."""
    owner = f"{user.kind} {user.name} of {user.tenant}"
    if user.is_config:
        return f"{owner}, receiver's credentials"
    return f"{owner}, previous secret" if user.is_previous else owner
