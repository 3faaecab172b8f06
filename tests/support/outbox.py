"""An application's database, with the outbox and inbox that version 0.2.0 created."""

from contextlib import contextmanager

import psycopg

from tests.support.releases import ROOT

RELEASED_ROWS = 5


@contextmanager
def released_tables(dsn):
    """Restore the recorded tables with their rows, and yield a connection in autocommit mode."""
    with psycopg.connect(dsn, autocommit=True) as db:
        drop_tables(db)
        db.execute((ROOT / "tests/released/0.2.0/database/application.sql").read_text())
        db.execute("reset all")
        yield db


def drop_tables(db):
    db.execute("drop table if exists relay_outbox, relay_inbox")


def count_rows(db, condition="true"):
    return db.execute(f"select count(*) from relay_outbox where {condition}").fetchone()[0]  # noqa: S608 - test SQL
