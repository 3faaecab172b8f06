"""PostgreSQL's statistics hold no samples of payloads, headers or responses, because an erasure cannot reach them."""

import pytest

from tests.released.versions import RELEASES
from tests.store.db.migrating import blank_dsn, query, run_migrate

__all__ = ["blank_dsn"]

pytestmark = pytest.mark.own_database

SAMPLED = """
select distinct attname from pg_stats
where schemaname = 'public' and tablename ~ '^(journal|deliveries|delivery_attempts|request_keys)'
  and attname in ('payload', 'payload_sha256', 'forwarded', 'channels', 'success_snippet', 'success_headers',
                  'reason', 'snippet', 'response_headers', 'answer')"""

# These rows go to the default partition, and then to a new one.
COPY_TO_A_NEW_DAY = """
insert into journal select (jsonb_populate_record(j, '{"day": "2001-01-01"}')).* from journal j;
select ensure_day_partitions('journal', 14)"""

FILES = "select relname, relfilenode from pg_class where relname ~ '^(journal|deliver|request_keys)' order by oid"


@pytest.fixture
def sampled_dsn(blank_dsn):
    """A database of the last release that sampled those columns."""
    (release,) = (release for release in RELEASES if release.name == "0.10.0")
    query(blank_dsn, (release / "database/dump.sql").read_bytes())
    query(blank_dsn, "analyze")
    assert len(query(blank_dsn, SAMPLED)) == 10
    return blank_dsn


def test_upgrade_deletes_the_samples_and_no_partition_gets_new_ones(sampled_dsn):
    files = query(sampled_dsn, FILES)
    run_migrate(sampled_dsn)
    assert set(files) <= set(query(sampled_dsn, FILES))  # Nothing was rewritten.
    assert query(sampled_dsn, SAMPLED) == []
    query(sampled_dsn, COPY_TO_A_NEW_DAY)
    query(sampled_dsn, "analyze")
    assert query(sampled_dsn, SAMPLED) == []


def test_users_view_does_not_stop_the_upgrade(sampled_dsn):
    query(sampled_dsn, "create view report as select j.payload, d.success_snippet from journal j, deliveries d")
    attempts = query(sampled_dsn, "select count(*) from all_attempts")
    run_migrate(sampled_dsn)
    assert query(sampled_dsn, "select count(*) from all_attempts") == attempts
