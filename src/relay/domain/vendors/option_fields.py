"""Declare a vendor source's single-valued options. Their flags and form fields derive from these lists.

An endpoint's custom signature format, `hmac`, has nearly the same fields as a source's, so they are here too.
"""

from dataclasses import dataclass, replace

from relay.domain.vendors.signatures.keys import KEY_ENCODINGS
from relay.domain.vendors.signatures.schemes import ALGORITHMS, ED25519, ENCODINGS, TOLERANCES
from relay.domain.vendors.signatures.timestamps import FORMATS


@dataclass(frozen=True, slots=True)
class OptionField:
    """An option as a user enters it. The first of `choices` is the default."""

    name: str
    label: str
    help: str
    metavar: str = "TEXT"
    kind: type[str | int | bool] = str
    choices: tuple[str, ...] = ()
    # The only provider that has this option, if any.
    provider: str = ""

    @property
    def menu(self) -> list[tuple[str, str]]:
        """The values and labels of a form's menu. The default has an empty value, which leaves the option unset."""
        if self.kind is bool:
            return [("", "Default"), ("true", "Yes"), ("false", "No")]
        # Storing the default explicitly can require that all of Relay's processes are upgraded.
        return [("" if index == 0 else choice, choice) for index, choice in enumerate(self.choices)]

    @property
    def explicit_menu(self) -> list[tuple[str, str]]:
        """A menu with a separate "Default" entry. Use it if the default depends on other options."""
        return [("", "Default"), *zip(self.choices, self.choices, strict=True)]

    def parse(self, text: str) -> object:
        """Return the value for a request, or None for the default. Invalid text is left for the API to reject."""
        if self.kind is int and text.isascii() and text.isdigit() and len(text) < 20:
            return int(text)
        if self.kind is bool and text in ("true", "false"):
            return text == "true"
        return text or None


_PLACES = "header:NAME, body:FIELD or query:NAME"

FIELDS = (
    OptionField("type_prefix", "Type prefix", "The start of a vendor's event types. Default: the provider.", "PREFIX"),
    OptionField("type_from", "Type from", "Where requests carry the event type: header:NAME or body:FIELD.", "PLACE"),
    OptionField("id_from", "ID from", "Where requests carry the event ID: header:NAME or body:FIELD.", "PLACE"),
    OptionField("subject_from", "Subject from", f"Where requests carry the subject for erasure: {_PLACES}.", "PLACE"),
    OptionField(
        "ordering_key_from", "Ordering key from", f"Where requests carry the ordering key: {_PLACES}.", "PLACE"
    ),
    OptionField(
        "secret_header",
        "Secret header",
        "The header that holds an API key. Default: X-API-Key or Authorization.",
        "NAME",
        provider="api_key",
    ),
    OptionField("challenge", "Challenge", f"The value to echo when a vendor tests the URL: {_PLACES}.", "PLACE"),
    OptionField(
        "challenge_response",
        "Challenge response",
        "How to echo it: text, json:FIELD or header:NAME. Default: text.",
        "FORM",
    ),
    OptionField(
        "max_payload_bytes",
        "Size limit",
        "The largest body in bytes. Default: 25 MiB for a new signed source, unless RELAY_MAX_PAYLOAD_BYTES is set.",
        "N",
        int,
    ),
    OptionField(
        "keep_rejected", "Keep rejected requests", "Keep requests that fail verification, for a retry.", kind=bool
    ),
)

MAX_EXPECT_EVERY_SECONDS = 90 * 86_400

EXPECT_EVERY = OptionField(
    "expect_every_seconds",
    "Expect an event every",
    "Send a notice if no event arrives for this long, such as 6h or 3d. Default: off.",
    "DURATION",
)
"""This is not among `FIELDS`, because it is stored apart from the options that a request is verified against."""

HMAC_FIELDS = (
    OptionField("header", "Signature header", "The header that holds the HMAC signature.", "NAME"),
    OptionField("algorithm", "Algorithm", "The hash function, or ed25519. Default: sha256.", choices=ALGORITHMS),
    OptionField("encoding", "Encoding", "The signature's encoding. Default: hex.", choices=ENCODINGS),
    OptionField(
        "key_encoding", "Key encoding", "How the secret encodes the key. Default: text.", choices=tuple(KEY_ENCODINGS)
    ),
    OptionField("prefix", "Signature prefix", "The text before the signature, such as sha256=."),
    OptionField("separator", "Separator", "The text between the header's items. Default: a comma, semicolon or space."),
    OptionField(
        "signed_text", "Signed text", "A template of {body}, {timestamp}, {url} and {header:NAME}. Default: {body}."
    ),
    OptionField("timestamp_header", "Timestamp header", "The header that holds {timestamp}.", "NAME"),
    OptionField(
        "timestamp_prefix", "Timestamp prefix", "The text before {timestamp} in the signature's header, such as t=."
    ),
    OptionField("tolerance", "Tolerance", "The greatest age of {timestamp}. Default: 5m.", choices=tuple(TOLERANCES)),
)

ROTATIONS = ("single", "list", "shared_prefix")

SENDING_FIELDS = (
    OptionField(
        "timestamp_format", "Timestamp format", "How to write the time. Default: seconds.", choices=tuple(FORMATS)
    ),
    OptionField(
        "timestamp_header_format",
        "Timestamp header format",
        "The timestamp header's format, if it differs from the time in the signature's header.",
        choices=tuple(FORMATS),
    ),
    OptionField(
        "rotation",
        "During a rotation",
        "Send one signature (single), v1=NEW,v1=OLD (list) or v1=NEW,OLD (shared_prefix) during a rotation. "
        "Default: list for the form t=TIME,v1=NEW, or for a separator without a timestamp prefix; otherwise single.",
        choices=ROTATIONS,
    ),
)
"""The parts of a signature format that are needed only to sign requests, not to verify them."""

HASHES = tuple(algorithm for algorithm in ALGORITHMS if algorithm != ED25519)
UPPERCASE_HEX = "hex_uppercase"
SENT_ENCODINGS = (*ENCODINGS, UPPERCASE_HEX)


def _for_sender(field: OptionField) -> OptionField:
    """Adapt one of `HMAC_FIELDS` for an endpoint, whose requests Relay signs instead of verifying."""
    if field.name == "algorithm":
        return replace(field, help="The hash function. Default: sha256.", choices=HASHES)
    if field.name == "encoding":
        return replace(field, choices=SENT_ENCODINGS)
    if field.name == "separator":
        return replace(field, help="The text between the header's items. Default: a comma.")
    return field


ENDPOINT_HMAC_FIELDS = (*map(_for_sender, HMAC_FIELDS), *SENDING_FIELDS)
