"""The Django app, in a project that runs in its own process."""

import json
import subprocess
import sys

import pytest
from psycopg.conninfo import conninfo_to_dict

from tests.support.outbox import RELEASED_ROWS, drop_tables, released_tables
from tests.support.releases import ROOT


def run_project(database, **settings):
    """Return the number of rows in the outbox after the migration."""
    argument = json.dumps({"DATABASES": {"default": database}, **settings})
    command = [sys.executable, ROOT / "tests/clients/django_project.py", argument]
    return int(subprocess.check_output(command, env={"PYTHONPATH": str(ROOT / "clients/python/src")}, timeout=120))


@pytest.mark.parametrize("adopts", [True, pytest.param(False, marks=pytest.mark.slow)])
def test_on_postgresql(shared_dsn, adopts):
    with released_tables(shared_dsn) as db:
        db.execute("drop table if exists django_migrations")
        if not adopts:
            drop_tables(db)
    options = conninfo_to_dict(shared_dsn)
    database = {"ENGINE": "django.db.backends.postgresql", "NAME": options.pop("dbname"), "OPTIONS": options}
    assert run_project(database) == (RELEASED_ROWS if adopts else 0)


@pytest.mark.parametrize("modules", [{}, pytest.param({"relay_client": None}, marks=pytest.mark.slow)])
def test_on_sqlite_with_and_without_migrations(modules):
    assert run_project({"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}, MIGRATION_MODULES=modules) == 0
