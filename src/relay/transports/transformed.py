"""Apply a script's output to a delivery, so that its transport builds and signs the request as usual."""

from dataclasses import dataclass, field, replace
from hashlib import sha256

from relay.domain.delivery.headers import ENCODING_HEADER, NO_CONTENT_TYPE_MARK
from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.delivery.request import RequestOptions, SendResult
from relay.domain.endpoints.config import EndpointConfig, HttpMethod
from relay.domain.endpoints.destination import Destination
from relay.domain.endpoints.own_format import headers_from_script, signature_headers
from relay.domain.files.json_text import is_encoded_twice
from relay.domain.transformations.body import find_content_type
from relay.domain.transformations.mistakes import ENCODED_TWICE
from relay.domain.transformations.params import find_params
from relay.domain.transformations.script import (
    FailureKind,
    Script,
    ScriptFailure,
    ScriptInput,
    ScriptOutcome,
    Transformed,
)
from relay.domain.vendors.forms import readable_payload
from relay.transports.chat.authorship import Authorship, RunScript
from relay.transports.chat.driver import ChatDestination
from relay.transports.chat.written import MessageTooLarge, read_message
from relay.transports.http.redaction import build_redactor, private_headers
from relay.transports.http.request import HttpDestination
from relay.transports.interface import Outgoing, PreparedDestination
from relay.transports.redaction import MessageRedactor, Redactor, find_credentials
from relay.transports.registry import CHAT_TRANSPORTS, DRIVERS


def script_input(
    destination: Destination | EndpointConfig, claimed: ClaimedDelivery, max_values: int = 2**20
) -> ScriptInput:
    """Return a script's input, which is the same for every attempt while the endpoint is unchanged.

    `max_values` is how many JSON values fit in memory. A vendor's form is converted to JSON, unless it has more than
    twice that many control characters, which take six bytes each in JSON.
    """
    payload, content_type = readable_payload(claimed.payload, claimed.content_type, claimed.forwarded, 2 * max_values)
    return ScriptInput(
        payload=payload,
        event_type=claimed.type,
        url=destination.url,
        now=claimed.received_at,
        seed=str(claimed.id),
        params=find_params(claimed.forwarded),
        event_id=claimed.event_id,
        forwarded=claimed.forwarded,
        content_type=content_type,
        endpoint_content_type=find_content_type(dict(destination.headers)),
        method=destination.options.method,
        signature_headers=signature_headers(destination),
        required_headers=headers_from_script(destination),
        is_http=DRIVERS[destination.transport].is_webhook,
        platform=destination.transport if destination.transport in CHAT_TRANSPORTS else None,
    )


async def with_chat_message(
    transport: str, script: Script, given: ScriptInput, outcome: ScriptOutcome, run: RunScript
) -> ScriptOutcome:
    """If a chat endpoint's script returned a chat message, return the outcome with that message added.

    This may call `run` to run the script again, to learn whether a mention came from the script or from the event.
    """
    driver = CHAT_TRANSPORTS.get(transport)
    if driver is None or not isinstance(outcome, Transformed):
        return outcome
    authorship = Authorship(script, given)  # Tells the script's own text from text that it copied from the event.
    fields = driver.message_fields
    try:
        written = read_message(outcome.body, fields, authorship, is_changed=outcome.body != given.payload)
        if written is None:
            return outcome
        if fields.mentions:
            await authorship.confirm_mentions(written.message, fields.mentions, run)
        return replace(outcome, message=driver.finish_message(written.message, authorship), omitted=written.omitted)
    except MessageTooLarge as error:
        return ScriptFailure(FailureKind.INVALID_OUTPUT, str(error))
    except ValueError, RecursionError:
        # The output is not a message. The script engine allows larger numbers and deeper nesting than any chat service.
        return outcome


def output_warnings(transport: str, given: ScriptInput, output: Transformed) -> list[str]:
    """Return the likely mistakes in a script's output, for a preview."""
    warnings = [f"Relay does not send the message's `{name}`." for name in output.omitted]
    if output.message:
        warnings += CHAT_TRANSPORTS[transport].message_warnings(output.message)
    if output.body != given.payload and is_encoded_twice(output.body):
        warnings.append(ENCODED_TWICE)
    return warnings


def message_redactor(script: Script, given: ScriptInput) -> MessageRedactor:
    """Return a redactor for the credentials that a script can read."""
    return MessageRedactor(script.variables.values(), given.url if given.is_http else "")


@dataclass(frozen=True, slots=True)
class TransformedDestination:
    """An endpoint that sends one script output in place of the event's payload."""

    destination: Destination = field(repr=False)
    original: PreparedDestination
    script: Script
    output: Transformed = field(repr=False)

    @property
    def display_url(self) -> str:
        """The endpoint's own URL. The script's URL may quote the payload, so it is never stored or logged."""
        return self.original.display_url

    @property
    def timeout_seconds(self) -> float:
        return self.original.timeout_seconds

    def request(self, claimed: ClaimedDelivery, *, timestamp: int, entropy: bytes) -> Outgoing:
        """Build the request as the original destination would, with the script's output as the payload."""
        digest = sha256(self.output.body).digest()
        if digest != claimed.payload_sha256:  # The event's content type and encoding do not describe a changed body.
            outdated = (ENCODING_HEADER, NO_CONTENT_TYPE_MARK[0])
            forwarded = tuple((name, value) for name, value in claimed.forwarded if name not in outdated)
            claimed = claimed._replace(content_type="application/json", forwarded=forwarded)
        claimed = claimed._replace(payload=self.output.body, payload_sha256=digest)
        target = self.original
        if isinstance(target, HttpDestination):
            target = _override(target, self.output)
        elif isinstance(target, ChatDestination):
            target = replace(target, written=self.output.message)
        return target.request(claimed, timestamp=timestamp, entropy=entropy)

    def read(self, result: SendResult) -> SendResult:
        """Interpret a result, and also redact the script's variables, headers and additions to the URL."""
        secret_headers = dict(private_headers(self.output.headers.items()))
        secrets = [*self.script.variables.values(), *secret_headers.values()]
        if not isinstance(self.original, HttpDestination):
            return Redactor(find_credentials(secrets)).redact(self.original.read(result))
        if self.output.url != self.destination.url:
            # Whatever the script added may come from its code, which a customer cannot read.
            secrets += _url_values(self.output.url) - _url_values(self.destination.url)
        redactor = build_redactor(self.destination, secrets, by_customer=self.script.by_customer)
        return replace(self.original, redactor=redactor).read(result)


def _url_values(url: str) -> set[str]:
    """Return a URL's path segments and query values."""
    path, _, query = url.partition("?")
    values = set(path.split("/"))
    for parameter in query.split("&"):
        _, _, value = parameter.partition("=")
        # A bare token has no value, or only the rest of its base64 padding.
        values.add(value.lstrip("=") or parameter)
    return values


def _override(prepared: HttpDestination, output: Transformed) -> HttpDestination:
    """Return the destination with the script's URL, method and headers. Its headers replace those of the same name."""
    headers = {name.lower(): (name, value) for name, value in (*prepared.static_headers, *output.headers.items())}
    _, content_type = headers.pop("content-type", (None, prepared.content_type))
    options = replace(prepared.options or RequestOptions(), method=HttpMethod(output.method))
    return replace(
        prepared,
        url=output.url,
        static_headers=tuple(headers.values()),
        content_type=content_type,
        options=None if options == RequestOptions() else options,
        public_only=prepared.public_only or output.public_only,
    )
