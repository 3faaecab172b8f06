"""Sign a stored event as its vendor would, for `relay listen`. The caller must be allowed to set the source's secret.

`relay listen` asks just before it sends each event, because some handlers accept a signature for only a few seconds.
"""

from base64 import b64encode
from urllib.parse import urlsplit

from pydantic import Field, field_validator

from relay.domain import ids
from relay.domain.auth.audit import AuditAction
from relay.domain.delivery.headers import sent_content_type
from relay.domain.events.source_test import TEST_MARK
from relay.domain.vendors.original import find_original
from relay.domain.vendors.signatures.passwords import Password
from relay.domain.vendors.signing import CannotSign, sign_as_vendor
from relay.services.context import Context, command
from relay.services.fields import EXAMPLE_RECEIPT, ReceiptInput, ReceiptText, request_config
from relay.services.parsing import invalid_field
from relay.services.pull.listen import stored_event
from relay.services.pull.models import PayloadText
from relay.services.request_model import RequestModel
from relay.services.response_model import ResponseModel
from relay.services.sources.vendor_signing import find_vendor

_EXAMPLE_URL = "http://localhost:3000/stripe"


class EventToSign(RequestModel):
    """A vendor's stored event, and the URL that you will send it to."""

    model_config = request_config({"receipt_id": EXAMPLE_RECEIPT, "url": _EXAMPLE_URL})

    receipt_id: ReceiptInput
    url: str = Field(
        pattern=r"^https?://[!-~]+$", max_length=2048, description="Some vendors sign it. Relay does not call it."
    )

    @field_validator("url")
    @classmethod
    def _check_host(cls, url: str) -> str:
        if not urlsplit(url).hostname:
            raise ValueError("the URL needs a host")
        return url


class EventSigned(ResponseModel):
    """The request that the vendor would send now."""

    receipt_id: ReceiptText
    url: str = Field(description="The URL with the vendor's query.", examples=[_EXAMPLE_URL])
    payload_base64: PayloadText
    headers: dict[str, str] = Field(examples=[{"stripe-signature": "t=1767225600,v1=5257a869"}])
    header_names: list[str] = Field(
        description="The names of `headers` as a handler gets them.", examples=[["Stripe-Signature"]]
    )


@command(on_full_disk=True)
async def sign_event(ctx: Context, given: EventToSign) -> EventSigned:
    """Return the request that the event's vendor would send to `given.url` now. This works even on a full disk."""
    event = await stored_event(ctx, ids.parse(ids.RECEIPT, given.receipt_id))
    vendor = await find_vendor(ctx, event.source)
    if vendor is None or not vendor.has_sent(event):
        raise invalid_field(None, "The event is not from an existing vendor source.")
    vendor.require_control()  # Only an admin of the tenant that set the secret may sign with it.
    cutoff = await ctx.sources.cutoff(ctx.tenant, vendor.name)
    if cutoff is not None and cutoff.excludes(event.number, event.received_at, ctx.deps.runtime.now()):
        raise invalid_field(None, "A deleted source's or a customer's secret accepted the event. Sign with your own.")
    if vendor.has_public_key and TEST_MARK in event.forwarded:
        raise invalid_field(None, "A test has no signature, because only the vendor has the private key.")
    try:
        signed = sign_as_vendor(
            vendor.options,
            vendor.secrets,
            (*event.forwarded, *event.from_vendor),
            event_id=event.event_id,
            url=given.url,
            body=event.payload,
            now=ctx.deps.runtime.now().timestamp(),
            headers=[("content-type", sent_content_type(event.content_type, event.forwarded))],
            token_key=vendor.token_key,
        )
    except CannotSign as error:
        raise invalid_field(None, f"Relay cannot sign the event: {error}.") from None
    headers = dict(signed.headers + signed.authentication)
    original = find_original(event.from_vendor)  # The stored description of the vendor's request.
    has_password = any(isinstance(scheme, Password) and scheme.header in headers for scheme in vendor.options.schemes)
    forwards_credential = original and original.encrypted_tokens
    if has_password or forwards_credential:
        # The response contains a credential in plain text, so it is audited like reading the secret. On a full disk,
        # the audit entry counts toward the caller's limited number of writes.
        ctx.deps.disk.require_space_for_repair(ctx.caller.actors_tenant, ctx.caller.actor)
        await ctx.use_storage(changes=1)
        await vendor.audit(ctx, AuditAction.SOURCE_READ_SECRET, receipt_id=given.receipt_id)
    return EventSigned(
        receipt_id=given.receipt_id,
        url=signed.url,
        payload_base64=b64encode(signed.body).decode(),
        headers=headers,
        header_names=list(signed.spellings.values()),
    )
