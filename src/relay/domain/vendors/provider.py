"""Define `Provider`, which declares how a vendor signs, names and identifies its webhooks.

A "scheme" is one way to authenticate a request. A "handshake" is a request with which a vendor tests the ingest URL.
Its "challenge" is a value that Relay must echo or sign. `relay.domain.vendors.catalog` declares the known vendors.
"""

from collections.abc import Callable
from dataclasses import dataclass

from relay.domain.vendors import handshakes
from relay.domain.vendors.outcomes import Reply
from relay.domain.vendors.samples import Sample
from relay.domain.vendors.signatures.passwords import BasicAuthentication
from relay.domain.vendors.signatures.schemes import Scheme

_EMPTY = Reply()
_GENERIC_SAMPLE = Sample()


@dataclass(frozen=True, slots=True, kw_only=True)
class Provider:
    """A vendor's conventions for webhooks."""

    name: str
    title: str
    # For the reference page: how Relay's implementation of the scheme was checked. Empty for a generic provider.
    checked_against: str = ""
    # How the vendor retries a failed request, if that is known. In a notice, it completes "VENDOR retries ...".
    retries: str = ""
    never_retries: bool = False
    # Whether it is known to retry every event for hours by default. If not, even a short outage causes a notice.
    retries_for_hours: bool = False
    # Whether a retry has another ID header, or another body if the body's hash is the ID.
    retries_with_new_id: bool = False
    # Sentences that say how to get the events that an outage cost.
    recovery_help: str = "Check at the vendor for events of that period that never arrived, and resend them."
    # Sentences that say where to paste the ingest URL, and where to find the secret.
    url_help: str
    secret_help: str = ""
    # The vendor's name for the secret, or None if the URL is the only credential.
    secret_name: str | None
    secret_format: str = "one line of text"  # noqa: S105 - it describes a secret
    accepts_secret: Callable[[str], object] = str.isprintable
    # Splits a saved secret into its parts, if it can be a list of several.
    split_secret: Callable[[str], list[str]] | None = None
    # A request must pass one of these. The provider `hmac` gets its scheme from the source.
    schemes: tuple[Scheme, ...] = ()
    # Older signatures that the vendor always adds. Handlers get them, but Relay does not accept them.
    also_signs: tuple[Scheme, ...] = ()
    # The ways to build the event type, such as "header:x-github-event body:action". The first entry whose parts are all
    # present is used. A part is a header, a body field or a literal word.
    types: tuple[str, ...] = ()
    # A coarser form of `types`, which gives some events the type `unknown`. A source without `created_since_0_5`
    # keeps it, because their endpoints may subscribe to that type.
    former_types: tuple[str, ...] | None = None
    # The places that may hold the event's ID. The first that is present is used.
    ids: tuple[str, ...] = ()
    # The header that names the sending webhook, if several webhooks can use one ID for different events.
    hook_header: str = ""
    # The body's field with the API version, if each webhook gets the same event ID in its own version.
    version_field: str = ""
    # Whether two events always differ in their bodies, so that the body's hash can replace a missing ID.
    has_unique_bodies: bool = False
    # The place where most events have their customer's ID. Others, such as those about the customer itself, have it
    # elsewhere. Each exception is a regular expression for the vendor's event type, and the place in those events.
    # Add no more: `relay events erase --search` finds the other events.
    customer_place: str = ""
    customer_exceptions: tuple[tuple[str, str], ...] = ()
    forward_headers: tuple[str, ...] = ()
    # Its headers that have irregular capitals, or that no other field names. Any source uses these spellings.
    documented_headers: tuple[str, ...] = ()
    # Header names in this vendor's capitalization, such as "Request-ID", where other vendors use another.
    spellings: tuple[str, ...] = ()
    # For a vendor that acts on the response, which comes from Relay and not from the handler: sentences that name the
    # features that stop working, and their alternatives.
    reply_help: str = ""
    # Defaults for a source's options: where the challenge is, such as "body:webhook_id", and how to echo it.
    challenge: str | None = None
    challenge_response: str = "text"
    # Responds to a handshake before the signature is verified. It gets the source's verify token if
    # `uses_verify_token` is set, and otherwise the newest secret.
    unsigned_handshake: handshakes.Handshake | None = None
    uses_verify_token: bool = False
    # Responds to a handshake after the signature is verified. It gets the secret that signed the request.
    signed_handshake: handshakes.Handshake | None = None
    # Whether the vendor also sends that handshake with a wrong signature, and expects a 401.
    tests_verification: bool = False
    # The response to an accepted event.
    success: Reply = _EMPTY
    # The event that `relay sources test` sends.
    sample: Sample = _GENERIC_SAMPLE

    @property
    def setup_help(self) -> str:
        return f"{self.url_help} {self.reply_help}".rstrip()

    @property
    def needs_secret(self) -> bool:
        return self.secret_name is not None

    @property
    def uses_basic_authentication(self) -> bool:
        return any(isinstance(scheme, BasicAuthentication) for scheme in self.schemes)

    def secret_parts(self, secret: str) -> list[str]:
        return self.split_secret(secret) if self.split_secret else [secret]
