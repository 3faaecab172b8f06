"""Tests that commands trust the CA bundle from the environment, including for localhost."""

from pathlib import Path

import pytest

from tests.cli.conftest import Shell, only_line
from tests.cli.scripted_api import Call, ScriptedResponse, scripted
from tests.net.certificate_authority import CertificateAuthority
from tests.support.installation import LOOPBACK

HOSTNAME = "localhost"
CLOSED_PORT_URL = "http://127.0.0.1:9"
PROXIES = {"HTTPS_PROXY": CLOSED_PORT_URL, "ALL_PROXY": CLOSED_PORT_URL}


def empty_list(_: Call) -> ScriptedResponse:
    return 200, {"data": [], "next_cursor": None}


def with_hostname(url: str) -> str:
    """Replace the URL's IP address with the hostname in the certificates."""
    return url.replace(LOOPBACK, HOSTNAME)


@pytest.fixture(scope="module")
def authority() -> CertificateAuthority:
    """Create a private certificate authority."""
    return CertificateAuthority()


def test_private_ca_is_trusted_and_proxy_bypassed_on_localhost(
    offline: Shell, authority: CertificateAuthority, tmp_path: Path
) -> None:
    bundle = str(authority.bundle(tmp_path))
    with scripted(empty_list, authority.issue(HOSTNAME).context()) as api:
        environment = {"RELAY_URL": with_hostname(api.url), "SSL_CERT_FILE": bundle, **PROXIES}
        done = offline.run("keys", "list", environment=environment)
    assert (done.returncode, done.stdout) == (0, b"[]\n")


@pytest.mark.parametrize(
    ("name", "expired", "trusted", "remedy"),
    [
        (HOSTNAME, False, False, {"SSL_CERT_FILE"}),
        ("relay.example.com", False, True, {"RELAY_URL"}),
        (HOSTNAME, True, True, set()),
    ],
    ids=["unknown authority", "wrong hostname", "expired"],
)
def test_untrusted_certificate_error_names_the_fix(
    offline: Shell,
    authority: CertificateAuthority,
    tmp_path: Path,
    name: str,
    expired: bool,
    trusted: bool,
    remedy: set[str],
) -> None:
    environment = {"SSL_CERT_FILE": str(authority.bundle(tmp_path))} if trusted else {}
    with scripted(empty_list, authority.issue(name, expired=expired).context()) as api:
        done = offline.run("keys", "list", environment={"RELAY_URL": with_hostname(api.url), **environment})
    assert done.returncode == 1
    output = only_line(done.stderr)
    assert with_hostname(api.url) in output
    assert {setting for setting in ("SSL_CERT_FILE", "RELAY_URL") if setting in output} == remedy
    assert api.calls == []


def test_unreadable_ca_bundle_is_a_usage_error(offline: Shell, tmp_path: Path) -> None:
    environment = {"RELAY_URL": f"https://{LOOPBACK}:9", "SSL_CERT_FILE": str(tmp_path / "none.pem")}
    done = offline.run("keys", "list", environment=environment)
    assert done.returncode == 2
    assert "SSL_CERT_FILE" in only_line(done.stderr)
    assert "No such file or directory" in only_line(done.stderr)


def test_ca_bundle_is_not_loaded_without_tls(offline: Shell, tmp_path: Path) -> None:
    with scripted(empty_list) as api:
        environment = {"RELAY_URL": api.url, "SSL_CERT_FILE": str(tmp_path / "none.pem")}
        assert offline.run("keys", "list", environment=environment).returncode == 0


def test_plaintext_request_to_tls_server_suggests_https(offline: Shell, authority: CertificateAuthority) -> None:
    with scripted(empty_list, authority.issue(HOSTNAME).context()) as api:
        done = offline.run("keys", "list", environment={"RELAY_URL": api.url.replace("https:", "http:")})
    assert done.returncode == 1
    assert "https://" in only_line(done.stderr)
