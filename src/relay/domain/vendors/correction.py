"""Recognize a new secret that corrects a wrong one, as opposed to replacing one that the vendor has used."""

from relay.domain.auth.secret import Secret
from relay.domain.vendors.compression import ExpandsTooFar
from relay.domain.vendors.options import VendorOptions
from relay.domain.vendors.outcomes import Rejection
from relay.domain.vendors.receive import receive
from relay.domain.vendors.repeats import RequestCopy
from relay.domain.vendors.request import VendorRequest


def verifies(options: VendorOptions, secret: Secret, copy: RequestCopy, size_limit: int) -> bool:
    """Return whether a kept request passes verification with this secret alone, as of its arrival."""
    kept = copy.request
    request = VendorRequest("POST", kept.origin + kept.target, kept.headers, kept.body, kept.header_names)
    try:
        request = request.decompressed(size_limit)
    except ExpandsTooFar:
        return False
    return not isinstance(receive(options, [secret], None, request, copy.received_at.timestamp()), Rejection)
