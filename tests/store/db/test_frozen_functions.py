"""A released migration installs the functions that it was released with, whatever happens to today's sources."""

import hashlib
from pathlib import Path

import pytest

from relay.store.db.migrate import migrate, migrations
from relay.store.db.migrate.functions import declared_functions, frozen_functions, function_sources
from relay.store.db.statements import STORE_DIRECTORY
from scripts.freeze_functions import freeze
from tests.support.releases import RELEASES

CHECKSUMS = Path(__file__).with_name("frozen_functions.sha256")
LAST_RELEASED = RELEASES[-1].schema


def test_frozen_files_are_unchanged():
    files = (STORE_DIRECTORY / "migrations" / "frozen_functions").iterdir()
    checksums = [f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}" for file in sorted(files)]
    assert checksums == CHECKSUMS.read_text(encoding="utf-8").splitlines()


def test_exactly_the_released_migrations_are_frozen():
    assert max(frozen_functions()) == LAST_RELEASED


def test_editing_or_deleting_a_function_changes_no_released_migration():
    sources = function_sources()
    edited = dict.fromkeys(sources, "nonsense;")
    for migration in migrations()[:LAST_RELEASED]:
        installed = declared_functions(migration, sources)
        assert set(migration.functions) <= installed.keys()
        assert declared_functions(migration, edited) == declared_functions(migration, {}) == installed


@pytest.mark.own_database
async def test_released_migrations_run_without_any_current_function(empty_database):
    released = migrations()[:LAST_RELEASED]
    assert await migrate(empty_database, bundled=released, functions={}) == [migration.name for migration in released]


def test_next_freeze_copies_what_the_unreleased_migrations_install(tmp_path):
    frozen, sources = freeze(tmp_path), function_sources()
    assert int(frozen.stem) == len(migrations())
    for migration in migrations()[LAST_RELEASED:]:
        for source in declared_functions(migration, sources).values():
            assert source in frozen.read_text(encoding="utf-8")
