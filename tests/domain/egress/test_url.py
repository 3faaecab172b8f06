"""A URL is either unambiguous or rejected, so the host that is resolved is the host that was checked."""

from urllib.parse import urlsplit

from hypothesis import example, given, settings
from hypothesis import strategies as st

from relay.domain.egress.rejection import EgressRejection
from relay.domain.egress.url import MAX_URL_CHARACTERS, ParsedUrl, parse_url
from tests.support.url_cases import NORMALIZED, REJECTED


def test_ambiguous_url_is_rejected_with_reason() -> None:
    results = {url: parse_url(url) for url in REJECTED}
    assert {
        url: result.reason if isinstance(result, EgressRejection) else result for url, result in results.items()
    } == REJECTED
    assert len(REJECTED) > 60


def test_every_rejection_has_explanation() -> None:
    rejections = [result for url in REJECTED if isinstance(result := parse_url(url), EgressRejection)]
    assert [rejection for rejection in rejections if len(rejection.detail.split()) < 5] == []


def test_accepted_url_is_normalized() -> None:
    results = {url: parse_url(url) for url in NORMALIZED}
    assert {
        url: result.url if isinstance(result, ParsedUrl) else result for url, result in results.items()
    } == NORMALIZED


def test_rejection_shows_corrected_url_without_credentials():
    corrections = {
        "example.com/hook?a=1": "https://example.com/hook?a=1",
        "example.com:8443/hook": "https://example.com:8443/hook",
        "//example.com/hook": "https://example.com/hook",
        "https:/example.com/hook": "https://example.com/hook",
        "http//example.com/hook": "http://example.com/hook",
        "<https://example.com/hook>": "https://example.com/hook",
        "\u201chttps://example.com/hook\u201d": "https://example.com/hook",
        "https:\\\\example.com\\hook": "https://example.com/hook",
        "https:// example.com./ho\nok\u200b": "https://example.com/hook",
        "https://example.com:0443/a/./b/../é#top": "https://example.com/a/%C3%A9",
        "https://user:password@example.com/hook": "https://example.com/hook",
        "example.com/p7w2m9c4xk1vbt6r?v=2&key=9f8e7d6c5b4a": "https://example.com/***?v=2&key=***",
        "https://user:password@example.com/?Api_Token=s3cret&v=2": "https://example.com/?Api_Token=***&v=2",
        "ftp://example.com/": "",
        "hook": "",
        "https://127.1/": "",
    }
    assert {url: parse_url(url).detail.partition("corrected URL: ")[2] for url in corrections} == corrections


def test_parsed_url_has_scheme_host_port_and_path() -> None:
    target = parse_url("HTTPS://[2606:4700::ABCD]:8443/hook?x=1")
    assert isinstance(target, ParsedUrl)
    assert (target.scheme, target.host, target.port, target.path) == ("https", "2606:4700::abcd", 8443, "/hook?x=1")
    assert str(target.address) == target.host


def test_maximum_length_hostname_and_url_are_accepted() -> None:
    host = ".".join(["a" * 63] * 3 + ["b" * 61])
    url = f"https://{host}/"
    longest = url + "p" * (MAX_URL_CHARACTERS - len(url))
    target = parse_url(longest)
    assert isinstance(target, ParsedUrl)
    assert (len(target.host), target.url) == (253, longest)


PIECES = st.sampled_from(
    [
        *(
            "http",
            "https",
            ":",
            "://",
            "/",
            "//",
            "?",
            "#",
            "@",
            "[",
            "]",
            "::1",
            "%",
            "%2e",
            "..",
            ".",
            "\\",
            "127",
            "0x7f",
        ),
        *(
            "example",
            "localhost",
            "xn--",
            "bücher",
            "1",
            "\uff10",
            "ⓛ",
            "\u3002",
            "\n",
            "\t",
            " ",
            "&",
            "=",
            "-",
            "_",
            ":443",
        ),
    ]
)
URL_LIKE = st.one_of(
    st.text(max_size=12),
    st.lists(PIECES, max_size=8).map("".join),
    st.lists(PIECES, max_size=6).map(lambda pieces: "https://" + "".join(pieces)),
)


@settings(max_examples=150)
@example("https://example.com/")
@given(URL_LIKE)
def test_parse_never_raises_and_agrees_with_urlsplit(text: str) -> None:
    target = parse_url(text)
    if isinstance(target, ParsedUrl):
        assert parse_url(target.url) == target
        assert target.url.isascii()
        parsed = urlsplit(target.url)
        assert (parsed.scheme, parsed.hostname, parsed.username, parsed.fragment) == (
            target.scheme,
            target.host,
            None,
            "",
        )
        assert parsed.port == target.port or (parsed.port is None and target.port in {80, 443})
        assert parsed.path + ("?" + parsed.query if "?" in target.path else "") == target.path
