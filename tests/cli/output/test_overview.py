"""Tests for the `relay top` overview, computed from fixed metrics text."""

import re
from math import inf

import pytest
from rich.console import Console

from relay.cli.output.overview import MAX_CONSUMERS, Overview, ProcessMetrics, build_overview, render_overview
from relay.observability.metrics.parser import InvalidMetrics, parse_metrics, quantile
from tests.support.messages import numbers

CONTROL_TEXT = "\x1b[2J\x9b31m\u202egnp"


def gateway(accepted: int, slow: int = 0) -> str:
    return f"""
# TYPE journal_commit_seconds histogram
journal_commit_seconds_bucket{{le="+Inf"}} {accepted}
journal_commit_seconds_count {accepted}
journal_commit_seconds_sum 1.0
# TYPE gateway_request_seconds histogram
gateway_request_seconds_bucket{{le="0.01"}} {accepted - slow}
gateway_request_seconds_bucket{{le="0.1"}} {accepted}
gateway_request_seconds_bucket{{le="+Inf"}} {accepted}
gateway_request_seconds_count {accepted}
gateway_request_seconds_sum 1.0
"""


def dispatcher(delivered: int = 0, dead: int = 0, late: str = "0.0", name: str = "ledger", opened: int = 0) -> str:
    return f"""
# TYPE relay_delivery_seconds histogram
relay_delivery_seconds_bucket{{le="0.1"}} {delivered}
relay_delivery_seconds_bucket{{le="+Inf"}} {delivered}
relay_delivery_seconds_count {delivered}
relay_delivery_seconds_sum 1.0
# TYPE relay_queue_oldest_pending_age_seconds gauge
relay_queue_oldest_pending_age_seconds {late}
# TYPE relay_queue_depth gauge
relay_queue_depth{{status="pending"}} 7.0
# TYPE receipts_open_age_seconds gauge
receipts_open_age_seconds{{stat="max"}} 42.0
# TYPE relay_deliveries_deferred_total counter
relay_deliveries_deferred_total{{reason="breaker"}} {delivered}
# TYPE relay_breaker_open gauge
relay_breaker_open{{consumer="{name}"}} {opened}
# TYPE dlq_depth gauge
dlq_depth{{consumer="{name}"}} {dead}
# TYPE dlq_inflow_total counter
dlq_inflow_total{{consumer="{name}",reason="exhausted"}} {dead}
"""


def source(*texts: str, every: float = 2.0, url: str = "http://127.0.0.1:1") -> ProcessMetrics:
    created = ProcessMetrics(url)
    for number, text in enumerate(texts):
        created.record_sample(number * every, parse_metrics(text))
    return created


def overview_of(*sources: ProcessMetrics) -> Overview:
    return build_overview(sources)


def text(overview_shown: Overview, width: int = 80, **options: bool) -> str:
    console = Console(width=width, color_system=None)
    with console.capture() as capture:
        for each in render_overview(overview_shown, **options):
            console.print(each, crop=False)
    return capture.get()


def test_rate_is_counter_increase_per_second() -> None:
    now = overview_of(source(gateway(100), gateway(300)), source(dispatcher(10), dispatcher(50)))
    assert (now.accepted_per_second, now.delivered_per_second) == (100.0, 20.0)
    assert now.deferred_per_second == {"breaker": 20.0}


def test_rates_are_summed_across_processes() -> None:
    assert overview_of(source(gateway(0), gateway(20)), source(gateway(5), gateway(25))).accepted_per_second == 20.0


def test_restarted_process_counts_from_zero() -> None:
    assert overview_of(source(gateway(1000), gateway(40))).accepted_per_second == 20.0


def test_only_the_last_twenty_seconds_count() -> None:
    samples = source(gateway(0), gateway(1000), *[gateway(1000)] * 12)
    assert overview_of(samples).accepted_per_second == 0.0


def test_p99_covers_only_the_window() -> None:
    assert overview_of(source(gateway(100, slow=100), gateway(300, slow=100))).ingest_p99_seconds == pytest.approx(
        0.0099
    )


def test_p99_is_shown_as_the_range_of_its_bucket() -> None:
    slow = Overview(**{**vars(build_overview([])), "delivery_p99_seconds": 29.2})
    assert re.search(r"10\.0 s to 30\.0 s", text(slow))
    assert slow.document()["delivery_p99_seconds"] == 29.2


def test_gauges_show_latest_value() -> None:
    now = overview_of(source(dispatcher(late="3.5")))
    assert (now.late_seconds, now.oldest_open_receipt_seconds, now.depth) == (3.5, 42.0, {"pending": 7})


def test_no_rate_before_second_sample() -> None:
    assert overview_of(source(gateway(100))).accepted_per_second is None


def test_empty_queue_has_no_lag() -> None:
    assert overview_of(source(dispatcher(late="NaN"))).late_seconds is None


def test_dead_letters_are_counted_per_consumer_since_start() -> None:
    (ledger,) = overview_of(source(dispatcher(dead=3), dispatcher(dead=8))).dead_letters or ()
    assert (ledger.consumer, ledger.waiting, ledger.came) == ("ledger", 8, 5)


def test_open_breakers_are_listed() -> None:
    assert overview_of(source(dispatcher(opened=1))).open_breakers == ["ledger"]


def test_organization_is_not_told_that_no_breaker_is_open() -> None:
    closed, opened = (overview_of(source(dispatcher(opened=each))) for each in (0, 1))
    assert "breakers" in text(closed)
    assert "breakers" not in text(closed, has_customers=True)
    assert "breakers" in text(opened, has_customers=True)


def test_unreachable_process_is_reported_without_values() -> None:
    unreachable = source(dispatcher(10), dispatcher(50), url="http://127.0.0.1:9091")
    unreachable.record_failure("Connection refused")
    now = overview_of(source(gateway(100), gateway(300)), unreachable)
    assert (now.accepted_per_second, now.delivered_per_second, now.depth, now.dead_letters) == (100.0, None, None, None)
    assert re.search(r"http://127.0.0.1:9091.*Connection refused", " ".join(text(now).split()))


def test_recovered_process_resumes_rates_and_keeps_dead_letter_count() -> None:
    recovered = source(dispatcher(0, dead=1))
    recovered.record_failure("Connection refused")
    recovered.record_sample(100.0, parse_metrics(dispatcher(1000, dead=4)))
    assert overview_of(recovered).delivered_per_second is None
    recovered.record_sample(102.0, parse_metrics(dispatcher(1010, dead=4)))
    assert overview_of(recovered).delivered_per_second == 5.0
    assert [each.came for each in overview_of(recovered).dead_letters or ()] == [3]


def test_long_consumer_list_is_truncated_with_a_count() -> None:
    letters = "\n".join(f'dlq_depth{{consumer="c{number}"}} 1.0' for number in range(1000))
    output = text(overview_of(source(f"# TYPE dlq_depth gauge\n{letters}\n")))
    assert len(output.splitlines()) < 30
    (rest,) = [line for line in output.splitlines() if "relay dlq list" in line]
    assert numbers(rest) == [1000 - MAX_CONSUMERS]


def test_control_characters_in_names_are_escaped() -> None:
    output = text(overview_of(source(dispatcher(dead=1, opened=1, name=CONTROL_TEXT))))
    assert all(character.isprintable() or character == "\n" for character in output)


@pytest.mark.parametrize("width", [40, 80, 200])
def test_no_line_is_wider_than_the_terminal(width: int) -> None:
    now = overview_of(source(gateway(100), gateway(300)), source(dispatcher(10), dispatcher(50, dead=4, opened=1)))
    assert all(len(line.rstrip()) <= width for line in text(now, width).splitlines())


def test_infinite_quantile_is_described_in_text_and_null_in_json() -> None:
    nothing = build_overview([])
    above = Overview(**{**vars(nothing), "delivery_p99_seconds": inf})
    assert text(above) != text(nothing)
    assert not re.search(r"\binf\b", text(above))
    assert above.document()["delivery_p99_seconds"] is None


@pytest.mark.parametrize("odd", ["<html></html>", '{"data": []}', "a{b} c d e"])
def test_non_metrics_text_is_rejected(odd: str) -> None:
    with pytest.raises(InvalidMetrics):
        parse_metrics(odd)


@pytest.mark.parametrize(
    ("counts", "value"),
    [
        ([], None),
        ([(1.0, 0.0), (inf, 0.0)], None),
        ([(1.0, 100.0), (inf, 100.0)], 0.99),
        ([(1.0, 1.0), (inf, 100.0)], inf),
    ],
)
def test_quantile_matches_prometheus(counts: list[tuple[float, float]], value: float | None) -> None:
    assert quantile(0.99, counts) == value
