"""Relay's endpoint options, as Svix shows them."""

from dataclasses import replace
from uuid import UUID

from relay.domain.endpoints.config import EndpointConfig
from relay.domain.events.operational import OPERATIONAL_SOURCE
from relay.domain.events.routing import Rule
from relay.domain.filters.event import FilterInput
from relay.domain.ids import EPOCH
from relay.extras.svix.rules import endpoints
from relay.extras.svix.rules.endpoints import digest, patch_headers

CONFIG = EndpointConfig("ledger", "https://example.com/")


def test_rates_are_whole_numbers_or_absent():
    rates = [endpoints.throttle_rate(replace(CONFIG, rate_per_second=rate)) for rate in (0.5, 65_535, 100_000)]
    assert rates == [1, 65_535, None]


def test_operational_types_lose_their_prefix():
    operational = replace(CONFIG, event_types=("relay.svix.endpoint.created",))
    assert (endpoints.is_operational(operational), endpoints.is_operational(CONFIG)) == (True, False)
    assert endpoints.subscribed_types(operational) == ["endpoint.created"]
    assert endpoints.subscribed_types(replace(CONFIG, event_types=("relay.svix.*",))) is None


def test_example_comes_from_the_first_version_that_has_one():
    schemas = b'{"3": {"examples": [3]}, "1": {}, "2": {"examples": [{"a": 1}, 2]}}'
    assert endpoints.schema_examples(schemas) == [b'{"a":1}', b"2"]
    assert endpoints.schema_examples(None) == []


def test_sensitive_and_masked_headers_are_hidden():
    headers = {"X-API-Key": "k", "X-Masked": "***", "X-Token": "t"}
    assert endpoints.split_headers(headers) == ({"X-Token": "t"}, ["X-API-Key", "X-Masked"])


def test_header_patches_ignore_case():
    assert endpoints.patch_headers({"A": "1", "B": "2", "C": "3"}, {"a": None, "b": "4"}) == {"C": "3", "b": "4"}


def test_only_svix_patterns_accept_events_in_svixs_format():
    event = FilterInput("evt_1", "relay.svix.endpoint.created", OPERATIONAL_SOURCE, EPOCH, b"{}")
    rules = [Rule(UUID(int=1), "ops", "acct_acme", (pattern,)) for pattern in ("relay.svix.*", "relay.*", "*")]
    assert [rule.accepts(event) for rule in rules] == [True, False, False]


def test_connection_header_is_ignored():
    assert patch_headers({}, {"Connection": "close", "A": "1"}) == {"A": "1"}


def test_digest_matches_the_records_of_earlier_imports():
    assert digest("abc") == "ba7816bf8f01cfea414140de5dae2223"
