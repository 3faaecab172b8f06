"""Find the credentials in an HTTP endpoint's URL, headers and signatures."""

import re
from collections.abc import Iterable

from relay.domain.delivery.headers import PUBLIC_HEADERS
from relay.domain.endpoints.destination import Destination
from relay.domain.endpoints.portal import KEY_PREFIX, header_field
from relay.transports.redaction import Redactor, find_credentials

SIGNATURE = re.compile(
    # A prefix, and then a whole signature in Base64 or hexadecimal, or part of one at the end of the text.
    rb"(?P<kept>\b(?:v1[=,]|v[12]a,|sha256=))"
    rb"(?:[0-9A-Za-z+/]{86}==|[0-9a-f]{64}|[0-9A-Za-z+/]{43}=|[0-9a-f]{8,63}\Z|[0-9A-Za-z+/]{8,86}=?\Z)"
    rb"|(?<=\bsha1=)(?:[0-9a-f]{40}|[0-9a-f]{8,39}\Z)"
)
"""Matches a request signature in any of Relay's formats.

Signatures are redacted because a leaked one lets anyone replay the request, and some formats never expire. The pattern
also matches a signature that is cut off at the end of the stored response, because the rest might be guessed.
"""


def mask_signatures(text: bytes) -> bytes:
    return SIGNATURE.sub(rb"\g<kept>***", text)


def build_redactor(destination: Destination, from_script: Iterable[str] = (), *, by_customer: bool = False) -> Redactor:
    """Return a redactor for an endpoint's secrets, custom headers and URL, and for its script's values.

    `from_script` holds the script's values, and `by_customer` says whether the script is a customer's.

    The organization's values are redacted before the customer's. Otherwise, a customer could choose a value that
    overlaps the start of the organization's credential, and the rest of that credential would stay visible.
    """
    # `portal_fields` names the credentials that the customer set. The prefix marks those that it set with an API key.
    customer_fields = {name.removeprefix(KEY_PREFIX) for name in destination.portal_fields}
    organization_values: list[str] = []
    customer_values = [
        secret.expose() for secret in (destination.secret, destination.previous_secret) if secret is not None
    ]
    if destination.vendor is not None:
        organization_values += [secret.expose() for secret in destination.vendor.secrets]
    for name, value in private_headers(destination.headers):
        if header_field(name) in customer_fields:
            customer_values.append(value)
        else:
            organization_values.append(value)
    if by_customer:
        customer_values += from_script
    else:
        organization_values += from_script
    has_customer_url = "url" in customer_fields
    return Redactor(
        find_credentials(organization_values, "" if has_customer_url else destination.url),
        find_credentials(customer_values, destination.url if has_customer_url else ""),
    )


def private_headers(headers: Iterable[tuple[str, str]]) -> list[tuple[str, str]]:
    return [(name, value) for name, value in headers if name.lower() not in PUBLIC_HEADERS]
