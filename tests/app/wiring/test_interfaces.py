"""Tests for discovering this machine's IP addresses."""

from ipaddress import ip_address
from pathlib import Path

import pytest

from relay.app.wiring import egress
from relay.app.wiring.egress import egress_policy
from relay.domain.egress.policy import EgressRejectionReason, check_address
from relay.settings import read
from tests.support.network import OWN_ADDRESS

IPV4 = """\
Main:
  +-- 0.0.0.0/0 3 0 5
     |-- 0.0.0.0
        /0 universe UNICAST
     +-- 93.184.215.0/24 2 0 2
        +-- 93.184.215.0/28 2 0 2
           |-- 93.184.215.0
              /24 link UNICAST
           |-- 93.184.215.14
              /32 host LOCAL
        |-- 93.184.215.255
           /32 link BROADCAST
     |-- 198.41.0.4
        /32 host LOCAL
Local:
  +-- 127.0.0.0/8 2 0 2
     |-- 127.0.0.1
        /32 host LOCAL
"""
IPV6 = """\
2a030000000000000000000000000007 02 40 00 80     eth0
fe8000000000000000fc00fffe000001 02 40 20 80     eth0
00000000000000000000000000000001 01 80 10 80       lo
"""
OWN_ADDRESSES = {"93.184.215.14", "198.41.0.4", "2a03::7", "fe80::fc:ff:fe00:1"}


@pytest.fixture
def tables(tmp_path: Path) -> tuple[Path, Path]:
    paths = tmp_path / "fib_trie", tmp_path / "if_inet6"
    for path, text in zip(paths, (IPV4, IPV6), strict=True):
        path.write_text(text)
    return paths


def test_finds_all_interface_addresses_except_loopback(tables: tuple[Path, Path]) -> None:
    assert {str(each) for each in egress.interface_addresses(*tables)} == OWN_ADDRESSES


@pytest.mark.parametrize("text", ["", "nonsense\n\n|-- \n/32 host LOCAL\n", "\xff"])
def test_unparsable_or_missing_tables_yield_no_addresses(tables: tuple[Path, Path], text: str) -> None:
    for path in tables:
        path.write_text(text, encoding="latin-1")
    assert egress.interface_addresses(*tables) == frozenset()
    assert egress.interface_addresses(tables[0] / "missing", tables[1] / "missing") == frozenset()


@pytest.mark.isolated
def test_includes_outbound_address() -> None:
    assert ip_address(OWN_ADDRESS) in egress.interface_addresses()


@pytest.mark.parametrize("bind", ["0.0.0.0:9091", "[::]:9091", "*:9091"])
def test_wildcard_bind_blocks_all_own_addresses(
    tables: tuple[Path, Path], bind: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    known = egress.interface_addresses(*tables)
    monkeypatch.setattr(egress, "interface_addresses", lambda: known)
    policy = egress_policy(read({"RELAY_METRICS_BIND": bind}))
    assert policy.own_addresses == known
    rejections = [check_address(policy, ip) for ip in ("93.184.215.14", "2a03::7")]
    assert [each and each.reason for each in rejections] == [EgressRejectionReason.OWN_ADDRESS] * 2
