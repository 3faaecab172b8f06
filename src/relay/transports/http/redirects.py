"""Show where a redirect points, so that the user can correct the endpoint's URL. Relay never follows redirects."""

from __future__ import annotations

import re
from urllib.parse import quote

from relay.domain.delivery.request import SendResult
from relay.domain.egress.masking import mask_url

# The start of a URL such as `https://user:password@host`.
_USERINFO = re.compile(r"^([^/?]*//)[^/?]*@")
_VISIBLE_ASCII = bytes(range(0x21, 0x7F))


def describe_redirect(result: SendResult) -> SendResult:
    """Put a redirect's masked `Location` in the result's detail. Return any other result unchanged."""
    if result.status_code is None or result.status_code // 100 != 3:
        return result
    location = next((value for name, value in result.headers if name == "location"), "")
    return result._replace(detail=f"redirected to {mask_location(location)}") if location else result


def mask_location(location: str) -> str:
    """Return a `Location` header, which may be a relative URL, as visible ASCII without credentials or a fragment."""
    # Response headers are decoded as Latin-1, so encoding them the same way restores their bytes.
    url = quote(location.partition("#")[0].encode("latin-1", "replace"), safe=_VISIBLE_ASCII)
    return mask_url(_USERINFO.sub(r"\1***@", url))
