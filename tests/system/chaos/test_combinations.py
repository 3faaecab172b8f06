"""Relay agrees with a small model after random operations over several customers.

A seed fixes the operations and their arguments, but not their timing. Even seeds use the broker. Seeds take turns
to run one process, separate processes, and one process beside a separate dispatcher. Every seed publishes in batches
and in single posts, and any twelve in a row run each operation both ways in each of these installations.
"""

import os

import pytest

from tests.support.servers.stream_server import StreamServer, valkey
from tests.system.chaos.runner import run
from tests.system.chaos.world import Mode, World

SEED, COUNT = os.environ.get("RELAY_CHAOS_SEED"), int(os.environ.get("RELAY_CHAOS_SEEDS", "2"))
SEEDS = [int(SEED)] if SEED else list(range(1, COUNT + 1))
assert SEEDS, "The number of seeds must be at least 1."
if not SEED and "RELAY_CHAOS_SEEDS" not in os.environ:
    SEEDS.append(pytest.param(3, marks=pytest.mark.slow))


@pytest.fixture
def broker(seed, tmp_path_factory):
    """The settings for this seed's own broker, if it has one."""
    if seed % 2:
        yield {}
        return
    with StreamServer(valkey(), tmp_path_factory.mktemp("broker")) as server:
        yield {"RELAY_BROKER_URL": server.url, "RELAY_BROKER_SWEEP_SECS": "2"}


@pytest.mark.parametrize("seed", SEEDS)
def test_features_in_combination(seed, broker, installation):
    installation.environment |= broker
    run(World(installation, seed, mode=Mode(seed % len(Mode))), repeat_with=f"make chaos SEED={seed}")
