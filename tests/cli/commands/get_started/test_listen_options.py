"""`relay listen` accepts what the users of other tools type."""

import time
from uuid import uuid4

import click
import pytest
from standardwebhooks.webhooks import Webhook

from relay.cli.input.listen_options import local_secret, parse_address, parse_headers, split_lists, with_prefixes
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.signing import create_signer


@pytest.mark.parametrize(
    ("text", "path", "url"),
    [
        ("3000", None, "http://localhost:3000"),
        (":3000", "hook", "http://localhost:3000/hook"),
        ("3000/a/?b=c", "/hook", "http://localhost:3000/a/hook?b=c"),
        ("/hook", None, "http://localhost/hook"),
        ("localhost:3000/hook?to=http://a#b", None, "http://localhost:3000/hook?to=http://a"),
        ("[::1]:3000/", None, "http://[::1]:3000/"),
        ("https://app.test/hook", None, "https://app.test/hook"),
    ],
)
def test_address(text, path, url):
    assert parse_address(text, path) == url


@pytest.mark.parametrize("text", ["", "0", "70000", "300000", ":", "ftp://localhost", "localhost:port"])
def test_invalid_address(text):
    with pytest.raises(click.UsageError):
        parse_address(text)


def test_lists_take_commas_and_a_vendors_own_names():
    names = split_lists(["a.b, v.c", "issues,"], "--events")
    assert with_prefixes(names, ["v"]) == ["a.b", "v.c", "issues", "v.a.b", "v.issues", "v.issues.*"]
    with pytest.raises(click.UsageError):
        split_lists([""], "--source")


def test_headers():
    assert parse_headers(["Host:app.test, Accept: a, b"]) == {"Host": "app.test", "Accept": "a, b"}
    with pytest.raises(click.UsageError):
        parse_headers(["Content-Length: 1"])


@pytest.mark.parametrize("text", ["whsec_YQ==", "whsec_YQ", "YQ==", "v1,whsec_YQ=="])
def test_short_standard_secret_signs_as_the_library_expects(text):
    signer = create_signer(SignatureProfile.STANDARD, (local_secret(SignatureProfile.STANDARD, text),))
    assert Webhook("whsec_YQ==").verify(b"{}", dict(signer.headers(int(time.time()), uuid4(), "a", b"{}"))) == {}
