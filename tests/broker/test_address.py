"""Parsing of the broker URL."""

import re
from pathlib import Path

import pytest

from relay.broker import BrokerAddress, InvalidBrokerUrl, parse_broker_url
from relay.broker.client import SOCKET_SECONDS
from relay.broker.interface import MAX_WAIT_SECONDS
from tests.support.certificates import issue


def test_plain_url_uses_default_port() -> None:
    assert parse_broker_url("redis://cache") == BrokerAddress("redis://cache", (("cache", 6379),))


def test_every_url_part_is_parsed() -> None:
    address = parse_broker_url("redis://rel%40y:p%2Fw@cache:7000/3?stream=relay.second&socket_timeout=30")
    assert (address.hosts, address.database, address.username, address.password) == (
        (("cache", 7000),),
        3,
        "rel@y",
        "p/w",
    )
    assert (address.stream, address.socket_timeout, address.tls, address.service) == ("relay.second", 30.0, None, None)


def test_password_without_username() -> None:
    address = parse_broker_url("redis://:secret@cache")
    assert (address.username, address.password) == (None, "secret")


def test_ipv6_address_in_brackets() -> None:
    assert parse_broker_url("redis://[::1]:7000").hosts == (("::1", 7000),)


def test_sentinel_url_has_hosts_and_service() -> None:
    address = parse_broker_url(
        "redis+sentinel://:pw@one,two:26380,[::1]/mymaster/2?sentinel_username=w&sentinel_password=s"
    )
    assert address.hosts == (("one", 26379), ("two", 26380), ("::1", 26379))
    assert (address.service, address.database, address.password) == ("mymaster", 2, "pw")
    assert (address.sentinel_username, address.sentinel_password) == ("w", "s")


@pytest.mark.parametrize("scheme", ["rediss", "rediss+sentinel"])
def test_tls_options_come_from_url(scheme: str, tmp_path: Path) -> None:
    ca_file = issue(tmp_path, "cache").ca_file
    address = parse_broker_url(f"{scheme}://cache/1?ssl_ca_certs={ca_file}&ssl_check_hostname=false&ssl_cert_reqs=none")
    assert address.tls == {"ssl_ca_certs": str(ca_file), "ssl_check_hostname": False, "ssl_cert_reqs": "none"}


def test_tls_needs_no_options() -> None:
    assert parse_broker_url("rediss://cache").tls == {}


def test_credentials_are_not_displayed() -> None:
    address = parse_broker_url("redis+sentinel://user:hunter2@one,two/mymaster/2?sentinel_password=hunter3")
    assert address.display_url == "redis+sentinel://one,two/mymaster/2"
    assert "hunter" not in repr(address)


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ("ssl_ca_certs={key}", "ssl_ca_certs"),
        ("ssl_ca_certs={folder}", "ssl_ca_certs"),
        ("ssl_certfile={authority}&ssl_keyfile={key}", "ssl_certfile"),
        ("ssl_certfile={authority}", "ssl_certfile"),
    ],
)
def test_invalid_tls_file_error_names_option(options: str, expected: str, tmp_path: Path) -> None:
    issued = issue(tmp_path, "cache")
    with pytest.raises(InvalidBrokerUrl, match=expected):
        parse_broker_url("rediss://cache?" + options.format(key=issued.key, authority=issued.ca_file, folder=tmp_path))


def test_client_certificate_and_key_are_parsed(tmp_path: Path) -> None:
    issued = issue(tmp_path, "cache")
    address = parse_broker_url(f"rediss://cache?ssl_certfile={issued.certificate}&ssl_keyfile={issued.key}")
    assert address.tls == {"ssl_certfile": str(issued.certificate), "ssl_keyfile": str(issued.key)}


def test_url_needs_host() -> None:
    with pytest.raises(InvalidBrokerUrl):
        parse_broker_url("redis://")


def test_scheme_is_case_insensitive() -> None:
    assert parse_broker_url("REDIS://cache").display_url == "redis://cache"


@pytest.mark.parametrize(
    ("url", "expected"),
    [
        ("redis://cache:0", "cache:0"),
        ("cache:6379", "rediss://"),
        ("http://cache", "rediss://"),
        ("redis://cache:port", "cache:port"),
        ("redis://cache:70000", "cache:70000"),
        ("redis://cache/orders", "/orders"),
        ("redis://cache/1/2", "/1/2"),
        ("redis://one,two", "redis+sentinel://"),
        ("redis+sentinel://one", "redis+sentinel://"),
        ("redis+sentinel://one/mymaster/x", "/mymaster/x"),
        ("redis://cache?decode_responses=true", "decode_responses"),
        ("redis://cache?ssl_ca_certs=/", "ssl_ca_certs"),
        ("rediss://cache?ssl_ca_certs=/nowhere.pem", "/nowhere.pem"),
        ("rediss://cache?ssl_check_hostname=perhaps", "ssl_check_hostname"),
        ("rediss://cache?ssl_cert_reqs=optional", "ssl_cert_reqs"),
        ("redis://cache?stream=", "stream"),
        ("redis://cache?socket_timeout=soon", "socket_timeout"),
        ("redis://cache?sentinel_password=x", "sentinel_password"),
    ],
)
def test_invalid_url_error_names_the_problem(url: str, expected: str) -> None:
    with pytest.raises(InvalidBrokerUrl, match=re.escape(expected)):
        parse_broker_url(url)


@pytest.mark.parametrize(
    "url",
    [
        "redis://u:hunter2@cache?x=1",
        "redis://u:hunter2@a,b",
        "redis://:hunter2@",
        *(f"redis://u:9021{cut}hunter2@cache/0" for cut in ["?", "?stream=", "/", "/0?x=", "#", "?hunter2="]),
        "redis://u:9021?x@hunter2&stream=a",
        "redis+sentinel://u:9021?hunter2@one,two/mymaster",
        "redis://cache?Hunter2hunter2",
    ],
)
def test_error_shows_no_credentials(url: str) -> None:
    with pytest.raises(InvalidBrokerUrl) as raised:
        parse_broker_url(url)
    assert "hunter2" not in str(raised.value)


@pytest.mark.parametrize("seconds", ["5", "0.5", "0", "-1", "nan"])
def test_socket_timeout_shorter_than_blocking_read_is_rejected(seconds: str) -> None:
    """Every idle read would time out."""
    with pytest.raises(InvalidBrokerUrl, match=f"socket_timeout={seconds}"):
        parse_broker_url(f"redis://cache?socket_timeout={seconds}")


def test_default_socket_timeout_exceeds_blocking_read() -> None:
    assert SOCKET_SECONDS > MAX_WAIT_SECONDS
