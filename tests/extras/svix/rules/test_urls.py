"""Svix's URLs in Relay's form."""

import pytest

from relay.domain.egress.url import keep_literals, parse_url
from relay.domain.endpoints.config import EndpointConfig
from relay.extras.svix.rules.urls import custom_headers, header_options, join_url, split_url


@pytest.mark.parametrize(
    ("text", "url"),
    [
        ("https://example.com.:/a/b/..#c", "https://example.com/a/"),
        (" https:\\@example.com:0443/./a b?c=/../é\n", "https://example.com:443/a%20b?c=/../%C3%A9"),
        ("https://Bücher.example", "https://xn--bcher-kva.example/"),
        ("https://☃.example/", "https://xn--n3h.example/"),
        ("https://a.example\\@b.example/", "https://a.example/@b.example/"),
    ],
)
def test_url_is_read_as_a_browser_would(text, url):
    assert split_url(text) == (url, None)


@pytest.mark.parametrize(
    "text", ["ftp://a/", "https://[2600::01]/", "https://a%2Fb/", "https://%FF/", f"https://{'é' * 300}/"]
)
def test_other_text_is_left_to_the_egress_policy(text):
    assert split_url(text) == (text, None)


@pytest.mark.parametrize(("userinfo", "encoded"), [("a:b", "YTpi"), ("a", "YTo="), (":%40%3A", "OkA6")])
def test_credentials_round_trip(userinfo, encoded):
    text = f"https://{userinfo}@example.com/"
    url, basic = split_url(text)
    assert (url, basic) == ("https://example.com/", f"Basic {encoded}")
    config = EndpointConfig("a", url, **header_options({"A": "1"}, basic))
    assert (join_url(config), custom_headers(config)) == (text, {"A": "1"})


def test_custom_authorization_wins_and_is_never_shown_in_the_url():
    config = EndpointConfig("a", "https://a/", **header_options({"AUTHORIZATION": "Basic YTo="}, "Basic YTpi"))
    assert (config.headers, join_url(config)) == ({"AUTHORIZATION": "Basic YTo="}, "https://a/")
    assert custom_headers(config) == config.headers


@pytest.mark.parametrize(
    ("saved", "sent"),
    [
        ("/?a={x}", "/?a={x}"),
        ("/%zz?%", "/%zz?%"),
        ("/b^c?`\\", "/b^c?`\\"),
        ("/'?q='z'", "/'?q=%27z%27"),
        ('/{a}`?"<b> c', "/%7Ba%7D%60?%22%3Cb%3E%20c"),
    ],
)
def test_target_is_the_one_that_svix_sends(saved, sent):
    text, _ = split_url(f"https://EXAMPLE.com{saved}")
    assert keep_literals(parse_url(text).url, text) == f"https://example.com{sent}"
