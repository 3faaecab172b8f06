"""Relay agrees with a small model after random operations over several customers.

A seed fixes the operations and their arguments, but not their timing. Even seeds use the broker.
"""

import os

import pytest

from tests.support.stream_server import StreamServer, valkey
from tests.system.chaos import checks, operations
from tests.system.chaos.world import World

SEED, COUNT = os.environ.get("RELAY_CHAOS_SEED"), int(os.environ.get("RELAY_CHAOS_SEEDS", "2"))
SEEDS = [int(SEED)] if SEED else range(1, COUNT + 1)
assert SEEDS, "The number of seeds must be at least 1."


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
    world = World(installation, seed)
    try:
        with world.connected():
            for operation in operations.plan(world.rng):
                world.begin(operation.__name__)
                operation(world)
                checks.run(world, *checks.AFTER_EACH_OPERATION)
            world.begin("resume and drain every endpoint")
            for endpoint in world.endpoints:
                operations.resume(world, endpoint)
            for endpoint in world.endpoints:
                checks.wait_until_drained(world, endpoint)
            world.begin("check")
            checks.run(world, *checks.AT_THE_END)
    except BaseException as error:  # pytest's timeout is no `Exception`.
        error.add_note("\n".join([f"\nSeed {seed}:", *world.log, f"Repeat it with: make chaos SEED={seed}"]))
        raise
