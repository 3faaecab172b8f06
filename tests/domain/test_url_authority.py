"""Parsing URLs that list several hosts."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.url_authority import UrlAuthority, parse_authority

SPECIAL = st.text(alphabet=":/?#@,[]a1%\n", max_size=24)


@pytest.mark.parametrize(
    ("url", "parts"),
    [
        ("redis://h", ("redis", None, ["h"], "")),
        ("a+b://u:p@h:1,[::2]:2/db?x=1#f", ("a+b", "u:p", ["h:1", "[::2]:2"], "/db?x=1#f")),
        ("s://u:p@q@h,/db", ("s", "u:p@q", ["h", ""], "/db")),
        ("s://@h", ("s", "", ["h"], "")),
        ("s:///run?host=a", ("s", None, [""], "/run?host=a")),
        ("s://u:p?q@h/db", ("s", None, ["u:p"], "?q@h/db")),
    ],
)
def test_url_is_split_into_parts(url: str, parts: tuple[str, str | None, list[str], str]) -> None:
    found = parse_authority(url)
    assert found is not None
    assert (found.scheme, found.credential, found.host_list, found.remainder) == parts


@given(scheme=st.text(alphabet="ab+:/?#", max_size=4), rest=SPECIAL)
def test_parts_reassemble_into_url(scheme: str, rest: str) -> None:
    url = f"{scheme}://{rest}"
    found = parse_authority(url)
    assert (found is None) == (not scheme or not set(scheme).isdisjoint(":/?#"))
    assert found is None or found.with_hosts(found.hosts) == url


def test_with_hosts_replaces_all_hosts() -> None:
    found = parse_authority("s://u:p@a:1,b:2/db?x")
    assert found is not None
    assert found.with_hosts("c") == "s://u:p@c/db?x"


@pytest.mark.parametrize("text", ["", "host", "//host", "://host", "a:b"])
def test_text_without_scheme_has_no_authority(text: str) -> None:
    assert parse_authority(text) is None


def test_repr_hides_credentials() -> None:
    assert "hidden" not in repr(UrlAuthority("s", "u:hidden", "h", "?password=hidden"))
