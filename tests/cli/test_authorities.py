"""Tests that commands trust the CA bundle from the environment, including for localhost."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.cli.conftest import Shell, only_line
from tests.cli.scripted_api import Answer, Call, scripted
from tests.net.authority import Authority
from tests.support.installation import LOOPBACK

HERE = "localhost"
NOTHING_LISTENS = "http://127.0.0.1:9"
PROXIES = {"HTTPS_PROXY": NOTHING_LISTENS, "ALL_PROXY": NOTHING_LISTENS}


def nothing(_: Call) -> Answer:
    return 200, {"data": [], "next_cursor": None}


def named(url: str) -> str:
    """Replace the URL's IP address with the hostname in the certificates."""
    return url.replace(LOOPBACK, HERE)


@pytest.fixture(scope="module")
def authority() -> Authority:
    """Create a private certificate authority."""
    return Authority()


def test_a_private_authority_is_believed_on_this_machine_and_no_proxy_asked(
    lonely: Shell, authority: Authority, tmp_path: Path
) -> None:
    bundle = str(authority.bundle(tmp_path))
    with scripted(nothing, authority.issue(HERE).context()) as api:
        here = {"RELAY_URL": named(api.url), "SSL_CERT_FILE": bundle, **PROXIES}
        done = lonely.run("keys", "list", environment=here)
    assert (done.returncode, done.stdout) == (0, b"[]\n")


@pytest.mark.parametrize(
    ("name", "expired", "trusted", "remedy"),
    [
        (HERE, False, False, {"SSL_CERT_FILE"}),
        ("relay.example.com", False, True, {"RELAY_URL"}),
        (HERE, True, True, set()),
    ],
    ids=["unknown authority", "wrong hostname", "expired"],
)
def test_a_certificate_that_is_not_believed_is_told_with_the_remedy(
    lonely: Shell, authority: Authority, tmp_path: Path, name: str, expired: bool, trusted: bool, remedy: set[str]
) -> None:
    environment = {"SSL_CERT_FILE": str(authority.bundle(tmp_path))} if trusted else {}
    with scripted(nothing, authority.issue(name, expired=expired).context()) as api:
        done = lonely.run("keys", "list", environment={"RELAY_URL": named(api.url), **environment})
    assert done.returncode == 1
    said = only_line(done.stderr)
    assert named(api.url) in said
    assert {setting for setting in ("SSL_CERT_FILE", "RELAY_URL") if setting in said} == remedy
    assert api.calls == []


def test_authorities_that_cannot_be_read_are_told_of(lonely: Shell, tmp_path: Path) -> None:
    none = {"RELAY_URL": f"https://{LOOPBACK}:9", "SSL_CERT_FILE": str(tmp_path / "none.pem")}
    done = lonely.run("keys", "list", environment=none)
    assert done.returncode == 2
    assert "SSL_CERT_FILE" in only_line(done.stderr)
    assert "No such file or directory" in only_line(done.stderr)


def test_authorities_are_not_looked_for_without_tls(lonely: Shell, tmp_path: Path) -> None:
    with scripted(nothing) as api:
        none = {"RELAY_URL": api.url, "SSL_CERT_FILE": str(tmp_path / "none.pem")}
        assert lonely.run("keys", "list", environment=none).returncode == 0


def test_who_speaks_without_tls_to_a_server_of_tls_is_told(lonely: Shell, authority: Authority) -> None:
    with scripted(nothing, authority.issue(HERE).context()) as api:
        done = lonely.run("keys", "list", environment={"RELAY_URL": api.url.replace("https:", "http:")})
    assert done.returncode == 1
    assert "https://" in only_line(done.stderr)
