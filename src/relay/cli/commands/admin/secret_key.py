"""`relay admin secret-key`: generate an encryption key for stored secrets.

Unlike other commands, it prints plain text when piped, because the output is meant for a key file.
"""

import click

from relay.app.installation import KEY_FILE, add_key
from relay.cli.input.options import Command, example, json_option
from relay.cli.input.settings import DATABASE, read_settings, startup_errors
from relay.cli.output.streams import Streams
from relay.store.encryption.vault import new_key


@click.command(
    "secret-key",
    Command,
    epilog=example("(umask 077; relay admin secret-key > relay.key)", "relay admin secret-key --add"),
)
@click.option("--add", is_flag=True, help="Prepend the key to the key file in RELAY_DATA_DIR instead of printing it.")
@json_option
@click.pass_obj
def command(streams: Streams, add: bool) -> None:
    """Generate an encryption key for RELAY_SECRET_KEYS.

    Store it in a file that only its owner can read. Stored secrets cannot be decrypted without it. The first key in the
    list encrypts, and all keys decrypt.

    To rotate keys, restart every gateway and dispatcher with `old,new` so that all of them can decrypt with the new
    key. Restart them again with `new,old`, then run `relay admin reencrypt` with `new,old`. Remove only the keys
    that it reports as retired.

    An embedded database keeps its keys in its data directory. Use --add to prepend a new key, restart `relay up`, then
    run `relay admin reencrypt`.
    """
    if add:
        _add(streams)
        return
    key = new_key().expose()
    if streams.json_requested:
        streams.document({"key": key})
    else:
        streams.line(key)


def _add(streams: Streams) -> None:
    settings = read_settings(DATABASE)
    if settings.database_url is not None or settings.secret_keys is not None:
        raise click.UsageError(
            "Cannot use --add when DATABASE_URL or RELAY_SECRET_KEYS is set. Add the key to RELAY_SECRET_KEYS instead."
        )
    directory = settings.data_dir.expanduser().absolute()
    with startup_errors():
        keys = add_key(directory)
    streams.mark_done("the key was added")
    if streams.json_requested:
        streams.document({"file": str(directory / KEY_FILE), "keys": keys})
    else:
        streams.line(
            f"Added a new key at the top of {directory / KEY_FILE}, which now has {keys} keys. Save the key in your "
            "password manager, because later backups need it for their secrets. Then restart `relay up`."
        )
