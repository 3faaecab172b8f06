"""Provide code snippets that verify an endpoint's signatures.

The templates are in the `receivers` directory. `python -m scripts.generate_docs` extracts them from the documentation,
where tests run them.

A "profile" is one of the built-in signature formats, such as Stripe's. An endpoint with `hmac` has a custom format.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from importlib.resources import files
from typing import Any, Protocol

from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.source_link import VENDOR_PROFILES
from relay.extras.ui.own_format import node_code, python_code
from relay.transports.registry import DRIVERS

SECRET_PLACEHOLDER = "whsec_…"  # noqa: S105 - a placeholder, not a secret
OWN_SECRET_PLACEHOLDER = "YOUR_SECRET"  # noqa: S105 - an imported secret has no prefix

_SAFE_SECRET = re.compile(r"[A-Za-z0-9_+/=.-]+", re.ASCII)
_TITLES = {
    "py": "Python",
    "js": "Node",
    "go": "Go",
    "php": "PHP",
    "rb": "Ruby",
    "sh": "Send a signed request with curl",
}
_USAGE = {
    "py": "# Pass the raw request body, before you parse it as JSON. If verification fails, respond with 400.",
    "js": "// Pass the raw request body, before you parse it as JSON. If verification fails, respond with 400.",
}
_LIBRARIES: Mapping[str, tuple[tuple[str, str, str], ...]] = {
    SignatureProfile.STANDARD: (
        ("py", "import standardwebhooks", "standardwebhooks."),
        ("js", 'import { Webhook } from "standardwebhooks";', "new Webhook("),
    ),
    SignatureProfile.SVIX: (
        ("py", "import svix.webhooks", "svix."),
        ("js", 'import { Webhook } from "svix";', "new Webhook("),
    ),
    SignatureProfile.STRIPE: (
        ("py", "import stripe", "stripe."),
        ("js", 'import Stripe from "stripe";', "new Stripe("),
    ),
    SignatureProfile.GITHUB: (
        ("js", 'import { verifyWithFallback } from "@octokit/webhooks-methods";', "await verifyWithFallback("),
    ),
}
"""For each signature profile: a language, its library's import, and the start of the line that calls the library."""


@dataclass(frozen=True, slots=True)
class Snippet:
    """A code sample in one language."""

    language: str
    text: str


class _Endpoint(Protocol):
    sign_as_vendor: bool
    public_key: str | None
    signed_endpoint_id: str | None

    @property
    def hmac(self) -> Mapping[str, Any] | None: ...
    @property
    def transport(self) -> str: ...
    @property
    def signature(self) -> str: ...


def has_vendors_secret(endpoint: _Endpoint) -> bool:
    """Return whether the endpoint's secret may be a copy of its vendor source's secret, which no page shows."""
    return endpoint.sign_as_vendor and endpoint.signature in VENDOR_PROFILES.values()


def endpoint_snippets(endpoint: _Endpoint, secret: str = SECRET_PLACEHOLDER) -> list[Snippet]:
    """Return code samples that verify an endpoint's requests, with its public key if it has one."""
    if not DRIVERS[endpoint.transport].is_webhook:
        return []
    if endpoint.hmac:
        # Show only the custom format. The secret may have been imported, and the profile's libraries could reject it.
        secret = OWN_SECRET_PLACEHOLDER if secret == SECRET_PLACEHOLDER else secret
        return [
            Snippet("Python", python_code(endpoint.hmac, secret)),
            Snippet("Node", node_code(endpoint.hmac, secret)),
        ]
    key, endpoint_id = endpoint.public_key, endpoint.signed_endpoint_id
    if key is None or endpoint_id is None:
        return snippets(endpoint.signature, secret)
    samples = []
    for language in ("py", "js"):
        template = _read(f"ed25519.{language}.txt")
        samples.append(Snippet(_TITLES[language], template.replace("whpk_…", key).replace("ep_…", endpoint_id)))
    return samples


def snippets(profile: str, secret: str = SECRET_PLACEHOLDER) -> list[Snippet]:
    """Return code samples that verify signatures of the given HMAC profile with `secret`.

    If the secret contains characters that are unsafe in a string literal, the samples show a placeholder instead.
    """
    secret = secret if _SAFE_SECRET.fullmatch(secret) else SECRET_PLACEHOLDER
    if profile == SignatureProfile.NONE:
        return []
    return list(_manual_snippets(secret) if profile == SignatureProfile.RELAY else _library_snippets(profile, secret))


def _manual_snippets(secret: str) -> Iterator[Snippet]:
    for language, title in _TITLES.items():
        yield Snippet(title, _read(f"by-hand.{language}.txt").replace(SECRET_PLACEHOLDER, secret))


def _library_snippets(profile: str, secret: str) -> Iterator[Snippet]:
    """Yield a sample for each of the profile's libraries. Its call is one line of the `libraries` template."""
    assignments = {"py": f'secret = "{secret}"', "js": f'const secret = "{secret}";'}
    for language, import_line, call_prefix in _LIBRARIES[profile]:
        template_lines = _read(f"libraries.{language}.txt").splitlines()
        call = next(line for line in template_lines if line.startswith(call_prefix))
        call_without_comment = call.partition(" //")[0]
        lines = (import_line, "", assignments[language], "", _USAGE[language], call_without_comment)
        yield Snippet(_TITLES[language], "\n".join(lines))


@cache
def _read(name: str) -> str:
    return files("relay.extras.ui").joinpath("receivers", name).read_text(encoding="utf-8")
