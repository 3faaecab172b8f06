"""The command and the Python client use only the proxy that applies to their host, and name it if it is unusable."""

import asyncio
import os
import socket
from unittest.mock import patch

import httpx
import pytest

from relay.api_client.connections import ProxyFailed, Transport
from relay.portability.proxies import find_proxy
from relay_client import APIConnectionError, AsyncRelay, Relay, _environment
from relay_client._certificate import CertificateTransport
from tests.cli.conftest import Shell
from tests.cli.scripted_api import scripted
from tests.support.certificates import issue
from tests.support.installation import LOOPBACK
from tests.support.servers.connect_proxy import tunneling
from tests.support.servers.scripted_server import ScriptedServer

REMOTE = "127.1"
"""A spelling of 127.0.0.1 that the command treats as a remote host."""

PATH = "/v1/keys"


def with_command(url):
    done = Shell().run("keys", "list", environment={**os.environ, "RELAY_URL": url})
    if done.returncode != 0:
        raise ValueError(done.stderr.decode())


def with_client(url):
    with Relay(url, max_retries=0) as relay:
        relay.request("GET", PATH)


def with_async_client(url):
    async def call():
        async with AsyncRelay(url, max_retries=0) as relay:
            await relay.request("GET", PATH)

    asyncio.run(call())


def with_forwarders_client(url):
    with httpx.Client(transport=CertificateTransport(url), trust_env=False) as http:
        Relay(url, max_retries=0, http_client=http).request("GET", PATH)


@pytest.fixture(params=[with_command, with_client, with_async_client, with_forwarders_client])
def call(request):
    """Return a function that calls a Relay at a URL, with only the given variables."""

    def run(url, **variables):
        with patch.dict(os.environ, {"PATH": os.defpath, **variables}, clear=True):
            request.param(url)

    return run


@pytest.fixture
def closed():
    """An address that refuses connections."""
    with socket.socket() as unused:
        unused.bind((LOOPBACK, 0))
        yield f"{LOOPBACK}:{unused.getsockname()[1]}"


def no_keys(_):
    return 200, {"data": [], "next_cursor": None}


def remote(url):
    return url.replace(LOOPBACK, REMOTE)


@pytest.mark.parametrize(
    "variables",
    [
        {"NO_PROXY": "localhost,fd12:3456::/64"},
        {"ALL_PROXY": "socks5://{closed}", "NO_PROXY": f"fd12:3456::/64,{REMOTE}"},
        {"HTTPS_PROXY": "socks5://{closed}"},
        {"HTTPS_PROXY": "http://[malformed", "NO_PROXY": "example.com"},
    ],
)
def test_variables_for_other_hosts_change_nothing(call, closed, variables):
    with scripted(no_keys) as api:
        call(remote(api.url), **{name: value.format(closed=closed) for name, value in variables.items()})
    assert api.calls[-1].path.startswith(PATH)


def test_the_proxy_that_applies_is_used(call, closed):
    url = remote(f"http://{closed}")
    with scripted(no_keys) as proxy:
        call(url, HTTP_PROXY=proxy.url.removeprefix("http://"), ALL_PROXY=f"socks5://{closed}", NO_PROXY="fd12::/64")
    assert proxy.calls[-1].path.startswith(url + PATH)


def test_a_private_ca_can_sign_the_proxys_certificate(call, closed, tmp_path):
    issued = issue(tmp_path, LOOPBACK)
    with scripted(no_keys, issued.context()) as proxy:
        call(remote(f"http://{closed}"), HTTP_PROXY=proxy.url, SSL_CERT_FILE=str(issued.ca_file))
    assert proxy.calls


def test_a_private_ca_is_trusted_only_if_it_is_named(call, tmp_path):
    issued = issue(tmp_path, REMOTE)
    with scripted(no_keys, issued.context()) as api:
        call(remote(api.url), SSL_CERT_FILE=str(issued.ca_file), NO_PROXY="fd12::/64")
        with pytest.raises((ValueError, APIConnectionError), match="certificate"):
            call(remote(api.url), NO_PROXY="fd12::/64")


@pytest.mark.parametrize("kind", [with_client, with_async_client, with_forwarders_client])
def test_a_private_ca_is_trusted_through_a_tunnel(kind, tmp_path, monkeypatch):
    issued = issue(tmp_path, LOOPBACK)
    with scripted(no_keys, issued.context()) as api, ScriptedServer(tunneling(int(api.url.split(":")[2]))) as proxy:
        monkeypatch.setenv("HTTPS_PROXY", proxy.url(""))
        monkeypatch.setenv("SSL_CERT_FILE", str(issued.ca_file))
        kind(api.url)
    assert (len(proxy.requests), len(api.calls)) == (1, 1)


@pytest.mark.parametrize(
    ("variable", "value"),
    [
        ("ALL_PROXY", "socks5://me:hunter2@{closed}"),
        ("https_proxy", "ftp://me:hunter2@{closed}"),
        ("HTTPS_PROXY", "http://me:hunter2/@{closed}"),
        ("HTTPS_PROXY", f"http://me:hunter2@{LOOPBACK}:99999"),
        ("HTTPS_PROXY", "http://me:hunter2@"),
        ("HTTPS_PROXY", "http://me:hunter2@{closed}"),
        ("HTTPS_PROXY", "http://me:hunter2@{refusing}"),
    ],
)
def test_an_unusable_proxy_is_named_without_its_password(call, closed, variable, value):
    with ScriptedServer(tunneling(authorization="another")) as proxy:
        value = value.format(closed=closed, refusing=f"{LOOPBACK}:{proxy.port}")
        with pytest.raises((ValueError, APIConnectionError), match=variable) as raised:
            call(remote(f"https://{closed}"), **{variable: value})
    assert "hunter2" not in str(raised.value)


def test_a_proxy_that_rejects_the_login_is_named_without_tls_too(call, closed):
    with (
        ScriptedServer(tunneling(authorization="another")) as proxy,
        pytest.raises((ValueError, APIConnectionError), match=r"407.*http_proxy"),
    ):
        call(remote(f"http://{closed}"), http_proxy=proxy.url(""))


def test_a_proxy_that_hangs_up_is_named(call, closed):
    with (
        ScriptedServer(lambda peer: peer.read_head()) as proxy,
        pytest.raises((ValueError, APIConnectionError), match="all_proxy"),
    ):
        call(remote(f"https://{closed}"), all_proxy=proxy.url(""))


def test_a_request_that_reached_the_proxy_may_have_had_an_effect(closed, monkeypatch):
    url = remote(f"http://{closed}")
    with ScriptedServer(lambda peer: peer.read_head()) as proxy:
        monkeypatch.setenv("http_proxy", proxy.url(""))
        with httpx.Client(transport=Transport(url, verify=True)) as http, pytest.raises(ProxyFailed) as raised:
            http.post(url)
    assert not isinstance(raised.value, httpx.ConnectError)


def test_the_doctor_names_a_proxy_that_rejects_the_login(closed, tmp_path):
    with ScriptedServer(tunneling(authorization="another")) as proxy:
        shell = Shell(RELAY_URL=remote(f"http://{closed}"), RELAY_DATA_DIR=str(tmp_path), HTTP_PROXY=proxy.url(""))
        assert b"HTTP_PROXY" in shell.run("doctor").stdout


@pytest.mark.parametrize("command", [("doctor",), ("top", "--once")])
@pytest.mark.parametrize("scheme", ["socks5", "http"])
def test_diagnostics_name_an_unusable_proxy(closed, command, scheme, tmp_path):
    shell = Shell(RELAY_URL=remote(f"http://{closed}"), RELAY_DATA_DIR=str(tmp_path), ALL_PROXY=f"{scheme}://{closed}")
    done = shell.run(*command)
    assert done.returncode != 0
    assert b"ALL_PROXY" in done.stdout + done.stderr


@pytest.mark.parametrize("find", [find_proxy, _environment.find_proxy], ids=["command", "client"])
@pytest.mark.parametrize(
    ("url", "no_proxy", "is_exempt"),
    [
        ("https://relay.example.com", "example.com", True),
        ("https://example.com", ".example.com", True),
        ("https://badexample.com", "example.com", False),
        ("https://me:secret@example.com:8443/relay", "example.com:8443", True),
        ("https://example.com:8443", "example.com:443", False),
        ("https://[fd12::1]:8443", "fd12::1", True),
        ("https://[fd12::1]:8443", "[fd12::1]", True),
        ("https://[fd12::1]", "fd12::/64", False),
        ("https://example.com", "*", True),
    ],
)
def test_no_proxy_has_one_meaning(find, url, no_proxy, is_exempt):
    with patch.dict(os.environ, {"HTTPS_PROXY": "proxy:3128", "NO_PROXY": no_proxy}, clear=True):
        assert find(url) == (None if is_exempt else ("http://proxy:3128", "HTTPS_PROXY"))
