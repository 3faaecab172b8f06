"""`relay_client.verify` against Relay's signer."""

from contextlib import nullcontext

import pytest

from relay.domain.endpoints.config import SignatureProfile
from relay_client import InvalidSignature, verify
from tests.clients.signed import BODY, NEW, PROFILES, cases, options_for, signed, unnamed_github_cases


@pytest.mark.parametrize("profile", PROFILES)
def test_accepts_only_valid_requests(profile):
    for body, headers, secret, is_valid in cases(profile):
        with nullcontext() if is_valid else pytest.raises(InvalidSignature):
            verify(body, headers, secret, **options_for(profile))


def test_a_secret_can_have_surplus_padding():
    headers = signed(SignatureProfile.STANDARD)
    verify(BODY, headers, f"{NEW.expose()}=")
    with pytest.raises(InvalidSignature):
        verify(BODY.strip(), headers, f"{NEW.expose()}=")


def test_request_cannot_choose_the_format_without_a_timestamp():
    for body, headers, secret, _ in unnamed_github_cases():
        verify(body, headers, secret, profile="github")
        with pytest.raises(InvalidSignature):
            verify(body, headers, secret)


def test_accepts_asgi_headers_and_only_svix_names():
    headers = signed(SignatureProfile.SVIX)
    verify(BODY, [(name.encode(), value.encode()) for name, value in headers.items() if "svix" in name], NEW.expose())


@pytest.mark.parametrize("profile", PROFILES)
def test_accepts_header_values_that_are_lists(profile):
    headers = {name: [value] for name, value in signed(profile).items()}
    verify(BODY, headers, NEW.expose(), **options_for(profile))
    with pytest.raises(InvalidSignature):
        verify(b"[]", headers, NEW.expose(), **options_for(profile))


@pytest.mark.parametrize(
    ("profile", "prefix"), [(SignatureProfile.STANDARD, "webhook"), (SignatureProfile.SVIX, "svix")]
)
def test_accepts_a_signature_among_several_header_values(profile, prefix):
    headers = {name: value for name, value in signed(profile).items() if name.startswith(prefix)}
    name = f"{prefix}-signature"
    lines = ["v1,b3RoZXI=", *headers[name].split(), "v1,b3RoZXI="]
    for value in (lines, ", ".join(lines), ",".join(lines)):
        verify(BODY, headers | {name: value}, NEW.expose())


@pytest.mark.parametrize("profile", PROFILES)
def test_accepts_a_header_that_comes_as_two_pairs(profile):
    pairs = list(signed(profile).items())
    others = [(name.upper(), "other") for name, _ in pairs if "signature" in name.lower()]
    for given in (pairs + others, others + pairs, pairs * 2):
        verify(BODY, given, NEW.expose(), **options_for(profile) or {})


def test_profile_excludes_the_others():
    with pytest.raises(InvalidSignature):
        verify(BODY, signed(SignatureProfile.GITHUB), NEW.expose(), profile="relay")


@pytest.mark.parametrize("secret", ["", "\n", None, [], [""]])
def test_an_empty_secret_is_an_error(secret):
    with pytest.raises(ValueError, match="secret"):
        verify(BODY, signed(SignatureProfile.RELAY), secret)


@pytest.mark.parametrize("profile", PROFILES)
def test_whitespace_around_a_secret_is_ignored(profile):
    for pattern in ("{}\n", " {}\r\n", "\ufeff{}"):
        verify(BODY, signed(profile), pattern.format(NEW.expose()), **options_for(profile))
