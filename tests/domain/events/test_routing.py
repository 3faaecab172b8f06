"""Event types, subscription patterns and routing."""

from dataclasses import replace
from fnmatch import fnmatchcase
from itertools import product
from uuid import UUID

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from relay.domain.events.operational import OPERATIONAL_SOURCE
from relay.domain.events.routing import (
    InvalidEventType,
    InvalidPattern,
    Rule,
    RuleSet,
    check_event_type,
    check_pattern,
    matching_patterns,
    shown_source,
    subscribes,
)
from relay.domain.filters.event import FilterInput
from relay.domain.ids import EPOCH
from relay.domain.shared_map import MAX_RECENT

TENANTS = ("acct_a", "acct_b")
TYPES = [".".join(path) for length in (1, 2, 3) for path in product("ab", repeat=length)]
PATTERNS = [*TYPES, *(f"{stem}.*" for stem in TYPES), "*"]


def rule(number: int, *patterns: str, tenant: str = "acct_a") -> Rule:
    return Rule(UUID(int=number), f"consumer-{number}", tenant, patterns)


def routed(event_type: str, *patterns: str) -> bool:
    return bool(RuleSet(1, (rule(1, *patterns),)).route("acct_a", event_type))


def reference_match(pattern: str, event_type: str) -> bool:
    """Match a pattern segment by segment, as a reference implementation."""
    pattern_segments, type_segments = pattern.split("."), event_type.split(".")
    if pattern_segments[-1] != "*":
        return pattern_segments == type_segments
    return (
        len(type_segments) >= len(pattern_segments)
        and type_segments[: len(pattern_segments) - 1] == pattern_segments[:-1]
    )


@pytest.mark.parametrize(
    "text",
    ["a", "invoice.paid", "A-Z_0/9.x", "-", "a.", ".a", "a..b", "...", "a" * 256, "s3:ObjectCreated:Put", "AWS::S3"],
)
def test_valid_type_is_unchanged(text: str) -> None:
    assert check_event_type(text) == text


@pytest.mark.parametrize(
    "text", ["", ".", "..", "a/../b", "./a", "a/.", "a b", "a.*", "*", "é", "a\n", "a" * 257, "٣", "a;b", "a.b\x00"]
)
def test_malformed_type_is_rejected(text: str) -> None:
    with pytest.raises(InvalidEventType):
        check_event_type(text)


@pytest.mark.parametrize(
    "text", ["*", "a", "a.*", "invoice.line.*", "a" * 256 + ".*", "orders/*", "s3:*", "*.paid", "*/a.b"]
)
def test_valid_pattern_is_unchanged(text: str) -> None:
    assert check_pattern(text) == text


@pytest.mark.parametrize(
    "text",
    ["", ".*", "*.*", "*.a.*", "*a", "*.", "/*", "a.*.b", "a*", "**", "a.**", "a.*.*", "a.*\n", "a" * 257],
)
def test_malformed_pattern_is_rejected(text: str) -> None:
    with pytest.raises(InvalidPattern, match=r"\.\*"):
        check_pattern(text)


def test_exact_pattern_matches_only_its_type_case_sensitively() -> None:
    assert [
        t for t in ("invoice.paid", "Invoice.paid", "invoice", "invoice.paid.late") if routed(t, "invoice.paid")
    ] == ["invoice.paid"]


def test_prefix_pattern_needs_at_least_one_more_segment() -> None:
    candidates = ("invoice", "invoices.paid", "invoice.paid", "invoice.paid.late", "an.invoice.paid")

    assert [t for t in candidates if routed(t, "invoice.*")] == ["invoice.paid", "invoice.paid.late"]


def test_star_matches_every_type() -> None:
    assert all(routed(t, "*") for t in ("a", "a.b", "a.b.c"))


def test_endpoints_are_returned_in_rule_order() -> None:
    rules = RuleSet(1, (rule(3, "*"), rule(1, "a.*"), rule(2, "a.b")))

    assert rules.route("acct_a", "a.b") == rules.rules


def test_endpoint_with_several_matches_is_returned_once() -> None:
    rules = RuleSet(1, (rule(1, "*", "a.*", "a.b"), rule(2, "a.b")))

    assert rules.route("acct_a", "a.b") == rules.rules


def test_second_rule_for_endpoint_adds_patterns() -> None:
    rules = RuleSet(1, (rule(1, "a"), rule(2, "b"), rule(1, "b", "*")))

    assert rules.route("acct_a", "b") == rules.rules[:2]


def test_routing_is_isolated_by_tenant() -> None:
    rules = RuleSet(1, (rule(1, "*", tenant="acct_b"), rule(1, "*", tenant="acct_a")))

    assert [found.tenant for found in rules.route("acct_a", "a")] == ["acct_a"]


def test_unmatched_event_has_no_route() -> None:
    assert RuleSet(1, ()).route("acct_a", "a.b") == ()


def test_lookup_count_depends_only_on_type() -> None:
    assert list(matching_patterns("a.b/c")) == ["a.b/c", "a.*", "a.b/*", "*.b/c", "*/c", "*"]


def test_unused_separators_are_skipped() -> None:
    assert list(matching_patterns("a.b/c.d", ".", "")) == ["a.b/c.d", "a.b/c.*", "a.*", "*"]


@given(st.from_regex(r"[ab/:]{1,3}(\.[ab/:]{1,3}){0,2}", fullmatch=True))
def test_wildcard_stands_for_one_or_more_characters(event_type: str) -> None:
    stems = ["a", "b", "a.b", "a:", "/b"]
    patterns = [form.format(stem) for stem in stems for form in ("{}.*", "{}/*", "{}:*", "*.{}", "*/{}", "*:{}")]

    assert [each for each in patterns if routed(event_type, check_pattern(each))] == [
        each for each in patterns if fnmatchcase(event_type, each.replace("*", "?*"))
    ]


@settings(max_examples=60)
@given(st.binary(min_size=24, max_size=24), st.sampled_from(TYPES))
def test_routing_matches_linear_scan(data: bytes, event_type: str) -> None:
    chosen = tuple(
        rule(number % 6, PATTERNS[one % len(PATTERNS)], PATTERNS[two % len(PATTERNS)], tenant=TENANTS[number // 128])
        for number, one, two in zip(*[iter(data)] * 3, strict=True)
    )
    mine = [r for r in chosen if r.tenant == "acct_a"]

    found = RuleSet(7, chosen).route("acct_a", event_type)

    matching = {r.endpoint_id for r in mine if any(reference_match(p, event_type) for p in r.patterns)}
    firsts = {r.endpoint_id: r for r in reversed(mine) if r.endpoint_id in matching}
    assert found == tuple(r for r in mine if firsts.get(r.endpoint_id) is r)


def test_changes_keep_order_append_new_and_drop_removed() -> None:
    rules = RuleSet(1, (rule(3, "a"), rule(1, "a"), rule(2, "a")))

    updated = rules.with_changes(2, (rule(1, "a", "b"), rule(4, "*")), removed=[("acct_a", rule(3, "a").endpoint_id)])

    assert updated.version == 2
    assert updated.route("acct_a", "a") == (rule(1, "a", "b"), rule(2, "a"), rule(4, "*"))
    assert updated.route("acct_a", "b") == (rule(1, "a", "b"), rule(4, "*"))


def test_changed_rule_replaces_all_rules_of_endpoint() -> None:
    rules = RuleSet(1, (rule(1, "a"), rule(2, "b"), rule(1, "b", "*")))

    assert rules.with_changes(2, [rule(1, "c")]).rules == (rule(1, "c"), rule(2, "b"))


def test_applying_changes_leaves_original_unchanged() -> None:
    rules = RuleSet(1, (rule(1, "a"), rule(2, "a")))

    rules.with_changes(2, [rule(1, "b")], removed=[("acct_a", rule(2, "a").endpoint_id)])

    assert (rules.version, rules.route("acct_a", "a")) == (1, (rule(1, "a"), rule(2, "a")))


@settings(max_examples=60)
@given(st.binary(max_size=12), st.binary(max_size=12))
def test_incremental_changes_match_full_reload(before: bytes, after: bytes) -> None:
    def build_rules(chosen: bytes) -> dict[int, Rule]:
        return {
            n % 6: rule(n % 6, PATTERNS[n % len(PATTERNS)], tenant=TENANTS[n % 6 // 3]) for n in chosen
        }  # An endpoint never changes its tenant.

    old_rules, new_rules = build_rules(before), build_rules(after)
    gone = [(each.tenant, each.endpoint_id) for n, each in old_rules.items() if n not in new_rules]

    changed = RuleSet(1, old_rules.values()).with_changes(2, new_rules.values(), gone)

    reloaded = RuleSet(2, new_rules.values())
    for tenant in TENANTS:
        assert set(changed.for_tenant(tenant)) == set(reloaded.for_tenant(tenant))
        for event_type in TYPES:
            assert set(changed.route(tenant, event_type)) == set(reloaded.route(tenant, event_type))


def test_changes_to_many_tenants_leave_earlier_rule_sets_alone():
    first = RuleSet(1, [rule(0, "*"), rule(1, "*", tenant="acct_kept")])
    second = first.with_changes(2, [], [("acct_a", rule(0).endpoint_id)])
    added = [rule(n + 2, "*", tenant=f"acct_{n}") for n in range(MAX_RECENT)]
    third = second.with_changes(3, added)
    assert [len(each.route("acct_a", "a")) for each in (first, second, third)] == [1, 0, 0]
    assert set(third.rules) == {*second.rules, *added}


@pytest.mark.parametrize(("channels", "is_accepted"), [((), False), (("us",), False), (("us", "eu"), True)])
def test_rule_with_channels_needs_an_overlap(channels, is_accepted):
    event = FilterInput("evt_1", "a", "billing", EPOCH, b"{}", channels=channels)
    with_channels = replace(rule(1, "*"), channels=frozenset({"eu", "uk"}))
    assert with_channels.is_conditional
    assert with_channels.accepts(event) is is_accepted
    assert rule(1, "*").accepts(event)


def test_wildcard_selects_ordinary_events_but_not_operational_ones() -> None:
    assert subscribes(["*"], "order.paid", "shop")
    assert not subscribes(["invoice.*"], "order.paid", "shop")
    assert not subscribes(["*"], "relay.endpoint.disabled", OPERATIONAL_SOURCE)
    assert subscribes(["relay.*"], "relay.endpoint.disabled", OPERATIONAL_SOURCE)


@pytest.mark.parametrize("pattern", ["*", "relay.*", "*.notice", "relay.notice"])
def test_only_the_exact_type_selects_a_notice(pattern):
    assert subscribes([pattern], "relay.notice", OPERATIONAL_SOURCE) is (pattern == "relay.notice")
    assert subscribes([pattern], "relay.notice", "shop")


def test_brackets_get_no_suggestion_that_is_invalid_too():
    with pytest.raises(InvalidPattern) as raised:
        check_pattern("a b[c]")
    assert "a b_c_" not in str(raised.value)


def test_only_a_catalog_example_shows_the_prefix_of_its_source():
    assert shown_source("relay.test", "example:key:admin") == "key:admin"
    assert shown_source("invoice.paid", "example:key:admin") == "example:key:admin"
