"""`relay endpoints test-format`: compare a signature format with a captured request.

The format describes a custom HMAC signature for an endpoint. The comparison shows whether Relay would sign as your
existing sender does.
"""

import click
import msgspec

from relay.cli.input.files import read_file, read_secret
from relay.cli.input.options import Command, example, json_option
from relay.cli.output.escaping import printable
from relay.cli.output.streams import Streams
from relay.command_errors import CommandFailed
from relay.domain.endpoints.format_check import compare_format, other_headers
from relay.domain.endpoints.own_format import parse_format
from relay.domain.files.http_request import decode_request
from relay.domain.files.json_text import decode_json
from relay.domain.files.text import InvalidFile
from relay.domain.vendors.options import InvalidOption
from relay.domain.vendors.signatures.schemes import Hmac

_FILE = click.Path(allow_dash=True)


class _Format(msgspec.Struct):
    hmac: dict[str, str | None]
    event_id_header: str | None = None
    event_type_header: str | None = None


@click.command(
    "test-format",
    Command,
    epilog=example("relay endpoints test-format format.json request.http --secret-file secret.txt"),
)
@click.argument("format_file", type=_FILE, metavar="FORMAT")
@click.argument("request_file", type=_FILE, metavar="REQUEST")
@click.option("--secret-file", required=True, type=_FILE, metavar="FILE|-", help="File with the request's secret.")
@click.option("--url", default="", metavar="URL", help="The request's whole URL, if the format signs it.")
@json_option
@click.pass_obj
def command(streams: Streams, /, format_file: str, request_file: str, secret_file: str, url: str) -> None:
    """Compare a signature format with a request from your own sender. Exit with 1 if they differ.

    FORMAT is a JSON file with an endpoint's fields, including hmac. REQUEST is a file with the headers, an empty line
    and the exact body. The request can be of any age. This command needs no server.
    """
    if [format_file, request_file, secret_file].count("-") > 1:
        raise click.UsageError("Only one value can be read from stdin. Pass the other values in files.")
    fields, scheme = read_file(format_file, _decode_format, streams)
    id_and_type_headers = [name.lower() for name in (fields.event_id_header, fields.event_type_header) if name]
    if scheme.signs_url and not url:
        raise click.UsageError("This format signs the URL. Pass it with --url.")
    captured = read_file(request_file, decode_request, streams)
    differences = compare_format(fields.hmac, id_and_type_headers, captured, read_secret(secret_file, streams), url)
    others = other_headers(scheme, id_and_type_headers, captured)
    lines = [difference.message for difference in differences] or ["The format matches the request."]
    if others and not differences:
        lines.append(f"Receivers may also check these headers, which the format does not set: {', '.join(others)}")
    streams.result(
        {
            "matches": not differences,
            "differences": [difference._asdict() for difference in differences],
            "other_headers": others,
        },
        "\n".join(map(printable, lines)),
    )
    if differences:
        raise CommandFailed("The format does not match the request.")
    if scheme.lists_signatures and not fields.hmac.get("rotation"):
        streams.warn(
            f"During a secret rotation, {fields.hmac['header']} will hold two signatures. "
            'Set hmac.rotation to "single" if a receiver expects only one, or to "list" to keep both.'
        )


def _decode_format(data: bytes) -> tuple[_Format, Hmac]:
    try:
        fields = msgspec.json.decode(decode_json(data), type=_Format)
        return fields, parse_format(fields.hmac)
    except msgspec.DecodeError as error:
        raise InvalidFile(f'{error}. Write an object such as {{"hmac": {{"header": "X-Signature"}}}}.') from None
    except InvalidOption as error:
        raise InvalidFile(f"{error.field}: {error}.") from None
