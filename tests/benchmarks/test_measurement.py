"""Tests for the benchmarks' workloads and counters."""

import json
import random
import subprocess
import sys
import zlib
from collections import Counter

import pytest

from benchmarks.deployment import COUNTING, deploy
from benchmarks.load import Accepted
from benchmarks.meter import Meter, percentiles, python_calls
from benchmarks.payloads import MIN_BYTES, order_event
from benchmarks.receivers import Receivers
from benchmarks.scenarios.customers import MIN_CUSTOMERS, kind, schedule
from benchmarks.traffic import arrival_times, count_deliveries
from benchmarks.versions import WORKING_TREE


def test_percentiles_are_nearest_ranks_in_milliseconds():
    assert list(percentiles("x", range(200, 0, -1)).values()) == [100_000, 198_000]


def test_event_must_reach_all_of_its_endpoints():
    events = [Accepted(0, ("a", "b"), 0, 0)]
    assert arrival_times(events, {"a": 2.0, "b": 1.0}) == [2.0]
    with pytest.raises(RuntimeError):
        arrival_times(events, {"a": 2.0, "c": 1.0})
    with pytest.raises(RuntimeError):
        count_deliveries([*events, Accepted(1, (), 0, 0)])


@pytest.mark.parametrize("size", [MIN_BYTES, 500, 2_048])
def test_payloads_are_distinct_json_of_the_exact_size_without_padding(size):
    rng = random.Random(0)
    bodies = {order_event(rng, size) for _ in range(100)}
    assert (len(bodies), {len(body) for body in bodies}) == (100, {size})
    assert all(json.loads(body)["data"]["items"] and len(zlib.compress(body)) > size / 4 for body in bodies)


def test_customer_cases_differ_only_in_failing_and_dead_receivers():
    mixed = schedule(10_000, 100, mixed=True)
    kinds = Counter(kind(customer) for _, customer in mixed)
    assert kinds["failing"] / len(mixed) == pytest.approx(0.04, rel=0.15)
    assert (kinds["hanging"] + kinds["refusing"]) / len(mixed) == pytest.approx(0.01, rel=0.25)
    assert schedule(10_000, 100, mixed=False) == [event for event in mixed if kind(event[1]) == "healthy"]
    assert set(map(kind, range(1, MIN_CUSTOMERS + 1))) == set(kinds)


_FORKING = """
import os, sys
child = os.fork()
for _ in range(int(sys.argv[1])):
    (lambda: None)()
if child:
    os.wait()
"""


def test_python_calls_are_counted_in_forked_processes(tmp_path):
    def count(calls):
        (directory := tmp_path / calls).mkdir()
        environment = {"PYTHONPATH": str(COUNTING), "BENCH_CALLS_DIR": str(directory)}
        subprocess.run([sys.executable, "-c", _FORKING, calls], env=environment, check=True, timeout=60)
        return python_calls(directory)

    assert count("1000") - count("0") == 2_000


@pytest.mark.slow
async def test_meter_and_receivers_count_exactly():
    async with deploy(WORKING_TREE) as relay:
        await relay.monitor.execute("alter system set autovacuum = off")
        await relay.monitor.execute("select pg_reload_conf()")
        await relay.sql.execute("create table notes (body text)")
        meter = await Meter.start(relay)
        for _ in range(10):
            await relay.sql.execute("insert into notes values (repeat('x', 1000))")
            await relay.sql.execute("select count(*) from notes")
        figures = await meter.per(10, "note")
        assert (figures["statements per note"], figures["write commits per note"]) == (2, 1)
        assert figures["WAL bytes per note"] > 1_000

        receivers = Receivers(relay)
        requests = [("a", receivers.url()), ("a", receivers.url()), ("b", receivers.url(fail=1, tracked=False))]
        responses = [await relay.http.post(url, headers={"Relay-Delivery-Id": id_}) for id_, url in requests]
        assert ([each.status_code for each in responses], list(receivers.arrivals())) == ([200, 200, 500], ["a"])
        with pytest.raises(RuntimeError):
            await receivers.wait_for(2, stall_seconds=0)
