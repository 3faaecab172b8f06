"""Measure what a deployment uses: CPU time, statements, buffers, commits, WAL, disk, Python calls and memory."""

import contextlib
import math
import sys
import time
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

import psutil

from benchmarks.deployment import UP, Deployment
from relay.extras.loadtest.measurement.cpu import tree, tree_seconds

Figures = dict[str, float]

STATEMENTS, CALLS = "statements", "Python calls"

# Commits are counted by transaction ID, because pg_stat_database lags by up to ten seconds. The disk size leaves out
# free space and visibility maps. They start at 32 KB per table, which would distort a short run.
_COUNTS = """
select sum(calls)::bigint, sum(shared_blks_hit + shared_blks_read)::bigint,
       pg_snapshot_xmax(pg_current_snapshot())::text::bigint,
       (pg_current_wal_insert_lsn() - '0/0')::bigint,
       (select sum(pg_relation_size(oid)) from pg_class)::bigint
from bench.pg_stat_statements(false) where userid <> current_user::regrole
"""
_COUNT_NAMES = (STATEMENTS, "buffers", "write commits", "WAL bytes", "disk bytes")


@dataclass(frozen=True, slots=True)
class Meter:
    """A deployment's counters at the start of a measurement. Its own queries fall outside the measured CPU time."""

    relay: Deployment
    counts: dict[str, int]
    cpu: dict[str, float]
    started_at: float

    @classmethod
    async def start(cls, relay: Deployment) -> Meter:
        return cls(relay, await _counts(relay), _cpu_seconds(relay), time.monotonic())

    async def per(self, number: float, unit: str) -> Figures:
        """Return the use since the start, divided by `number` events, deliveries or other units."""
        cpu = {name: (now - self.cpu.get(name, 0)) * 1e6 / number for name, now in _cpu_seconds(self.relay).items()}
        counts = await _counts(self.relay)
        return {
            f"CPU per {unit}, µs": sum(cpu.values()),
            **{f"CPU per {unit}: {name}, µs": value for name, value in cpu.items()},
            **{f"{name} per {unit}": (now - self.counts[name]) / number for name, now in counts.items()},
        }

    async def per_second(self) -> Figures:
        return await self.per(time.monotonic() - self.started_at, "second")


def _cpu_seconds(relay: Deployment) -> dict[str, float]:
    services = {name: tree_seconds(service.pid) for name, service in sorted(relay.services.items(), reverse=True)}
    if relay.embedded_pid:
        postgres = tree_seconds(relay.embedded_pid)
        return {UP: services[UP] - postgres, "PostgreSQL": postgres}
    return {**services, "PostgreSQL": relay.env.postgres_seconds()}


async def _counts(relay: Deployment) -> dict[str, int]:
    counts = dict(zip(_COUNT_NAMES, await relay.monitor.fetchrow(_COUNTS), strict=True))
    return counts | ({CALLS: python_calls(relay.calls_dir)} if relay.calls_dir else {})


def python_calls(directory: Path) -> int:
    """Add up the files that `counting/sitecustomize.py` writes."""
    return sum(int.from_bytes(file.read_bytes(), sys.byteorder) for file in directory.iterdir())


def memory_mib(relay: Deployment, only: str | None = None) -> float:
    """Return the proportional set size that the services, or `only` one, would have without sharing their files.

    The benchmark's own processes map the working tree's libraries, so plain PSS favors the working tree.
    """
    anonymous, files = 0, Counter[str]()
    services = relay.services.values() if only is None else [relay.service(only)]
    for pid in (process.pid for service in services for process in tree(service.pid)):
        rollup = Path(f"/proc/{pid}/smaps_rollup").read_text()
        anonymous += 1024 * int(rollup.partition("Pss_Anon:")[2].split()[0])
        files |= {each.path: each.rss - each.anonymous for each in psutil.Process(pid).memory_maps()}
    return (anonymous + files.total()) / 2**20


async def memory_figures(relay: Deployment) -> Figures:
    """Return the memory of the services, and that of PostgreSQL before and after its shared buffers have filled."""
    figures = {"memory, MiB": memory_mib(relay), "PostgreSQL memory, quiet, MiB": _postgres_mib(relay)}
    await _fill_shared_buffers(relay)
    return figures | {"PostgreSQL memory, busy, MiB": _postgres_mib(relay)}


def _postgres_mib(relay: Deployment) -> float:
    """Return the proportional set size of PostgreSQL's processes."""
    postgres = 0.0
    for process in tree(psutil.Process(relay.sql.get_server_pid()).ppid()):
        with contextlib.suppress(psutil.NoSuchProcess):  # A backend or an autovacuum worker can exit at any time.
            postgres += psutil.Process(process.pid).memory_full_info().pss
    return postgres / 2**20


async def _fill_shared_buffers(relay: Deployment) -> None:
    """Write a page to each buffer, as some hours of traffic do. A buffer takes no memory until its first use."""
    await relay.sql.execute("""
        create unlogged table filler (row_text text) with (fillfactor = 10);
        insert into filler select repeat('x', 1000)
        from generate_series(1, (select setting::integer from pg_settings where name = 'shared_buffers'));
        drop table filler
    """)


def percentiles(name: str, seconds: Iterable[float], ranks: Iterable[int] = (50, 99)) -> Figures:
    ordered = sorted(seconds)
    return {f"{name} p{rank}, ms": 1000 * ordered[math.ceil(len(ordered) * rank / 100) - 1] for rank in ranks}
