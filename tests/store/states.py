"""Statements that block an endpoint or void an event."""

BLOCKING_SQL = {
    "breaker": "update endpoint_state set breaker = 'open', cooldown_until = now() + interval '1 hour'",
    "pause": "update endpoints set status = 'paused'",
    "rate limit": "with slow as (update endpoints set rate_per_second = 0.001)"
    " update endpoint_state set tokens = 0, tokens_at = now()",
}
VOID = """
select result from void_events($1::uuid[], pg_current_wal_insert_lsn(),
    ('x' || left(pg_walfile_name(pg_current_wal_insert_lsn()), 8))::bit(32)::bigint, 1, '{}', '')
"""
