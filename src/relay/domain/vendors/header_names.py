"""Classify the headers of a vendor's request by their lowercase names, to decide which ones a handler gets."""

import re
from enum import Enum, auto
from functools import lru_cache

from relay.domain.delivery.headers import is_reserved

_NAME = re.compile(r"[a-z0-9_.-]{1,64}")
# Headers about the connection to Relay, such as `x-forwarded-for` and `cookie`.
_NEVER_PASSED = re.compile(
    r"cookie|forwarded|original-|(client|connecting|real)-?ip|proxy|method-override|rewrite-url"
    r"|^(accept-encoding|content-type|if-.*|range|referer|via|x-http-method)$"
)
# The prefixes that CDNs, load balancers and hosting platforms use, as in `cf-ray` and `x-amzn-trace-id`.
_FROM_A_PROXY = re.compile(
    r"(akamai|b3|baggage|cdn|cf|cloudfront|disguised|do|fastly|fly|front-end|l5d|max-forwards|ngrok|remote|render|rndr"
    r"|sentry-trace|ssl|tailscale-(app|funnel|headers|user)|uber-trace|was"
    r"|x-(accel|akamai|amz-cf|amzn|appengine|appgw|appservice|arr|auth-request|authenticated|authentik|azure|b3"
    r"|client-(cert|dn|port|verify)|cloud-trace|consumer|credential|datadog|envoy|fd|goog-(authenticated|iap)|host|kong"
    r"|ms-(client-principal|token)|nf|nginx|ngrok|pomerium|queue-start|railway|real|remote|replaced-path"
    r"|request-(id|start|uri)|scheme|script-name|sendfile|ssl|tls|url-scheme|varnish|vercel-(id|ip|oidc)|waws|webauth)"
    r")(-|$)"
)
# Headers that frameworks act on, such as `x-user-id`. Vendors sign few of their headers, so an attacker who replays a
# request could add these.
_TRUSTED_BY_RECEIVERS = re.compile(
    r"(client-cert|gap|grpc|impersonate|iv|mellon|next|oidc|sec|shib|sm"
    r"|x-(amz-(client-context|invocation|log|target)|aws-sqsd|cloudscheduler|cloudtasks|hasura|inertia|invoke"
    r"|matched-path|middleware|nextjs|now|originating|ot|sso|vouch))(-|$)"
    r"|(content-profile|origin|prefer|x-(admin|email|groups?|internal|method|requested-with|roles?|userinfo)"
    r"|x-(preferred-)?user(-?(email|groups|id|name|roles?))?)$"
)
# Names that suggest a credential, such as `x-api-key` and `x-auth-token`. The word `author` does not count.
_SECRET = re.compile(r"auth(?!or\b)|credential|jwt|key|pass|secret|session|token")
# Harmless names that `_SECRET` or `_PROOF` could match, such as `idempotency-key` and `x-signature-timestamp`.
_HARMLESS = re.compile(
    r"(idempotency-(key|token)|event-key|key-?(id|identifier)|authorization-digest"
    r"|-(algo|algorithm|method|settings|timestamp|type|version))$"
)
# Names of signatures and digests, such as `x-hub-signature-256` and `content-md5`, but not `x-hmac-key`.
_PROOF = re.compile(r"signature|hmac(?!.*(key|secret))|\b(checksum|digest|hash|md5|sig|sign)\b")


class HeaderKind(Enum):
    """The role of a header, which decides whether a handler gets it."""

    ORDINARY = auto()
    PROOF = auto()
    """A signature or digest, which is valid for one body."""
    SECRET = auto()
    """A possible password, which is valid for any request."""
    PROXY = auto()
    """A header that proxies add or frameworks trust. A source's options can declare that the vendor sends it."""
    CONNECTION = auto()
    """A header that describes the request to Relay, and that no handler gets."""


@lru_cache(maxsize=1_024)
def _classify(name: str) -> HeaderKind:
    # CloudEvents headers (`ce-`) are reserved too, but they describe the event rather than the connection.
    if _NEVER_PASSED.search(name) or (is_reserved(name) and not name.startswith("ce-")):
        return HeaderKind.CONNECTION
    if _FROM_A_PROXY.match(name) or _TRUSTED_BY_RECEIVERS.match(name):
        return HeaderKind.PROXY
    if _HARMLESS.search(name):
        return HeaderKind.ORDINARY
    if _PROOF.search(name) and not name.endswith(("key", "secret", "token")):
        return HeaderKind.PROOF
    return HeaderKind.SECRET if _SECRET.search(name) else HeaderKind.ORDINARY


def header_kind(name: str) -> HeaderKind:
    """Classify a lowercase header name. A malformed or overlong name counts as `CONNECTION`, so no handler gets it."""
    return _classify(header_key(name)) if _NAME.fullmatch(name) else HeaderKind.CONNECTION


def header_key(name: str) -> str:
    """Return the name as CGI and WSGI receivers compare it. They cannot tell an underscore or a dot from a hyphen."""
    return name.lower().replace("_", "-").replace(".", "-")
