"""The declaration of a provider."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from relay.domain.vendors import handshakes
from relay.domain.vendors.outcomes import Reply
from relay.domain.vendors.passwords import BasicAuthentication
from relay.domain.vendors.schemes import Scheme

_EMPTY = Reply()


@dataclass(frozen=True, slots=True, kw_only=True)
class Provider:
    """A vendor's conventions for webhooks."""

    name: str
    title: str
    # How the scheme was checked, and what the vendor does after a failed request. The reference page shows both.
    checked: str = ""
    retries: str = "Unknown"
    # Sentences that say where to paste the ingest URL, and where to find the secret.
    url_help: str
    secret_help: str = ""
    # The vendor's name for the secret, or None if the URL is the only credential.
    secret_name: str | None
    secret_format: str = "one line of text"  # noqa: S105 - it describes a secret
    accepts_secret: Callable[[str], object] = str.isprintable
    # Splits a saved secret that can be a list.
    split_secret: Callable[[str], list[str]] | None = None
    # A request must pass one of these. The provider `hmac` gets its scheme from the source.
    schemes: tuple[Scheme, ...] = ()
    # Older signatures that the vendor always adds. Handlers get them, but Relay does not accept them.
    also_signs: tuple[Scheme, ...] = ()
    # The ways to build the event type, such as "header:x-github-event body:action". The first entry whose parts are all
    # present is used. A part is a header, a body field or a literal word.
    types: tuple[str, ...] = ()
    # The value of `types` in 0.4.0, if it differs. Sources from that release keep it, because their endpoints may
    # subscribe to the `unknown` type that it gives.
    former_types: tuple[str, ...] | None = None
    # The first of these that is present identifies the event.
    ids: tuple[str, ...] = ()
    # The header that names the sending webhook, if several webhooks can use one ID for different events.
    hook_header: str = ""
    # Whether two events always differ in their bodies, so that the body's hash can replace a missing ID.
    has_unique_bodies: bool = False
    forward_headers: tuple[str, ...] = ()
    # The vendor's spellings of header names that other vendors spell differently.
    spellings: tuple[str, ...] = ()
    # If the vendor acts on a handler's response: sentences that say what is lost, and what to use instead.
    reply_help: str = ""
    # The defaults for where a vendor's test of the URL has a value to echo, and how to echo it.
    challenge: str | None = None
    challenge_response: str = "text"
    # Responds to the vendor's test of the URL, before verification. It gets the source's verify token if the provider
    # uses one, and otherwise the newest secret.
    unsigned_handshake: handshakes.Handshake | None = None
    uses_verify_token: bool = False
    # The same, but it runs after verification, and gets the secret that signed the request.
    signed_handshake: handshakes.Handshake | None = None
    # Whether the vendor also sends that handshake with a wrong signature, and expects a 401.
    tests_verification: bool = False
    # The response to an accepted event.
    success: Reply = _EMPTY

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
