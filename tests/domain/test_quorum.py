"""Parsing replication settings, and the advice given when they cannot guarantee the quorum."""

import dataclasses
import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.quorum import (
    NO_STANDBYS,
    ReplicationSettings,
    SynchronousStandbys,
    parse_standby_names,
    quorum_problem,
)

DURABLE = ReplicationSettings(standby_names="ANY 1 (r2, r3)", levels=("on",), fsync="on", sees_standbys=True)


@pytest.mark.parametrize(
    ("setting", "standbys"),
    [
        ("", NO_STANDBYS),
        ("  ", NO_STANDBYS),
        ("ANY 1 (r2, r3)", SynchronousStandbys(1, ("r2", "r3"))),
        ("any 2(a,b,c)", SynchronousStandbys(2, ("a", "b", "c"))),
        ("FIRST 1 (a)", SynchronousStandbys(1, ("a",))),
        ("2 (a, b)", SynchronousStandbys(2, ("a", "b"))),
        ("a, b", SynchronousStandbys(1, ("a", "b"))),
        ("Alpha", SynchronousStandbys(1, ("alpha",))),
        ("first", SynchronousStandbys(1, ("first",))),
        ("any, first", SynchronousStandbys(1, ("any", "first"))),
        ('ANY 1 ("a b", "say ""hi""")', SynchronousStandbys(1, ("a b", 'say "hi"'))),
        ("*", SynchronousStandbys(1, ("*",))),
        ("ANY 1 (a, A)", SynchronousStandbys(1, ("a",))),
    ],
)
def test_standby_names_are_parsed_like_postgresql(setting: str, standbys: SynchronousStandbys) -> None:
    assert parse_standby_names(setting) == standbys


@pytest.mark.parametrize("setting", ["ANY 1 (a", 'ANY 1 ("a)', "a b", "ANY 1 ((a))"])
def test_invalid_standby_names_raise(setting: str) -> None:
    with pytest.raises(ValueError, match=re.escape(setting[-3:-1])):
        parse_standby_names(setting)


@given(
    st.integers(1, 9),
    st.lists(st.from_regex(r"[a-z][a-z0-9_-]{0,8}", fullmatch=True), min_size=1, max_size=9, unique=True),
)
def test_quoted_names_keep_their_order(count: int, names: list[str]) -> None:
    listed = ", ".join(f'"{name}"' for name in names)
    assert parse_standby_names(f"ANY {count} ({listed})") == SynchronousStandbys(count, tuple(names))


def test_one_synchronous_standby_satisfies_quorum_of_two() -> None:
    assert quorum_problem(DURABLE, 2) is None


def test_quorum_of_one_needs_no_standbys() -> None:
    assert quorum_problem(ReplicationSettings("", ("off",), "off", sees_standbys=False), 1) is None


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        ({"standby_names": ""}, "ANY 1"),
        ({"standby_names": "ANY 1 (*)"}, "*"),
        ({"standby_names": "ANY 3 (r2, r3)"}, "3"),
        ({"levels": ("on", "remote_write")}, "remote_write"),
        ({"levels": ("local",)}, "local"),
        ({"levels": ("on", "off")}, "off"),
        ({"fsync": "off"}, "fsync"),
        ({"sees_standbys": False}, "GRANT pg_monitor"),
    ],
)
def test_weak_setting_is_reported_with_remedy(change: dict[str, object], expected: str) -> None:
    problem = quorum_problem(dataclasses.replace(DURABLE, **change), 2)  # type: ignore[arg-type] # The fields have different types.
    assert problem is not None
    assert expected in problem


def test_quorum_of_three_needs_two_synchronous_standbys() -> None:
    problem = quorum_problem(DURABLE, 3)
    assert problem is not None
    assert "ANY 2" in problem
    assert quorum_problem(dataclasses.replace(DURABLE, standby_names="ANY 2 (r2, r3)"), 3) is None


def test_remote_apply_counts_as_durable() -> None:
    assert quorum_problem(dataclasses.replace(DURABLE, levels=("remote_apply", "on")), 2) is None
