"""The servers run only on a private engine, where they have no route to another host."""

import pytest

from tests.system.containers.clones import Clone
from tests.system.containers.engine import private_engine
from tests.system.containers.server.object_store import ObjectStore
from tests.system.containers.server.traffic import running_receiver


@pytest.fixture(scope="session")
def engine(tmp_path_factory):
    with private_engine(tmp_path_factory.mktemp("engine")) as started:
        yield started


@pytest.fixture(scope="session")
def clone(tmp_path_factory):
    return Clone(tmp_path_factory.mktemp("clone"))


@pytest.fixture(scope="module")
def receiver(engine):
    with running_receiver(engine) as running:
        yield running


@pytest.fixture
def object_store(engine, tmp_path):
    store = ObjectStore(engine, tmp_path)
    try:
        store.start()
        yield store
    finally:
        store.stop()
