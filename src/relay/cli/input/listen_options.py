"""Read the addresses, lists and secrets of `relay listen`, also in the forms of Stripe's and Hookdeck's CLIs."""

import re
from base64 import b64encode
from collections.abc import Iterable, Sequence

import click
import httpx

from relay.cli.input.options import parse_pairs
from relay.domain.auth.secret import Secret
from relay.domain.delivery.headers import InvalidHeaders, check_custom_headers
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.signing import SECRET_PREFIX, STANDARD_PROFILES, check_secret
from relay.domain.vendors.signatures.keys import standard_key

# A port, a path or both, such as `3000`, `:3000/hooks` or `/hooks`.
_WITHOUT_HOST = re.compile(r"(?::?([0-9]+))?([/?].*)?")
_SCHEME = re.compile(r"[A-Za-z][A-Za-z0-9+.-]*://")
# A comma before the next `Name:`. One before `https://` is part of a value.
_NEXT_HEADER = re.compile(r",\s*(?=[\w-]+:(?!//))")
_HMAC_BLOCK_BYTES = 64


def parse_address(text: str, path: str | None = None) -> str:
    """Return the URL for a port, a host or a URL, with `path` appended. Raise `click.UsageError` if it is invalid."""
    without_host = _WITHOUT_HOST.fullmatch(text)
    if text and without_host:
        port, path_and_query = without_host.groups(default="")
        text = f"localhost:{port or 80}{path_and_query}"
    try:
        url = httpx.URL(text if _SCHEME.match(text) else f"http://{text}")
        if path:
            url = url.copy_with(path=f"{url.path.rstrip('/')}/{path.lstrip('/')}")
    except (httpx.InvalidURL, UnicodeError) as error:
        raise click.BadParameter(str(error), param_hint="'--forward-to'") from None
    if url.scheme not in ("http", "https") or not url.raw_host or not (url.port is None or 0 < url.port < 65_536):
        raise click.BadParameter(
            "Use a port, or an HTTP URL such as http://localhost:3000/hooks.", param_hint="'--forward-to'"
        )
    return str(url.copy_with(fragment=None))


def split_lists(texts: Iterable[str], option: str) -> list[str]:
    """Return the distinct items of comma-separated lists. Reject an empty list, which would select everything."""
    lists = [text.replace(",", " ").split() for text in texts]
    if not all(lists):
        raise click.UsageError(f"{option} is empty. Give it a value, or omit it.")
    return list(dict.fromkeys(item for items in lists for item in items))


def with_prefixes(names: Sequence[str], prefixes: Iterable[str]) -> list[str]:
    """Return the names, and the patterns that match them under each vendor's prefix.

    For example, `issues` with the prefix `github` adds `github.issues` and `github.issues.*`.
    """
    patterns = list(names)
    for prefix in prefixes:
        for name in names:
            if name.startswith(("*", f"{prefix}.")):
                continue
            patterns.append(f"{prefix}.{name}")
            is_single_word = set(name).isdisjoint("./*")
            if is_single_word:
                patterns.append(f"{prefix}.{name}.*")
    return list(dict.fromkeys(patterns))


def parse_headers(texts: Iterable[str]) -> dict[str, str]:
    """Parse lists such as `Host: app.test, X-Team: a`. Unlike an endpoint, a listener can set `Host`."""
    headers = parse_pairs([header for text in texts for header in _NEXT_HEADER.split(text)], ":", "NAME:VALUE")
    # The check forbids `Host`, so validate its value under another name.
    renamed = {f"x-{name}" if name.lower() == "host" else name: value for name, value in headers.items()}
    try:
        check_custom_headers(renamed)
    except InvalidHeaders as error:
        raise click.UsageError(f"--header: {error}") from None
    return headers


def local_secret(profile: SignatureProfile, text: str) -> Secret:
    """Return the secret for a signature profile, or raise `InvalidSecret`.

    Unlike an endpoint, a listener accepts any secret that the profile's libraries accept, however short.
    """
    if profile not in STANDARD_PROFILES:
        return Secret(text)
    if key := standard_key(text.removeprefix("v1,")):
        # Pad a short key to pass the length check. HMAC pads its key with zeros too, so no signature changes.
        text = SECRET_PREFIX + b64encode(key.ljust(_HMAC_BLOCK_BYTES, b"\0")).decode()
    return check_secret(profile, text)
