"""Require every seed to reach Relay's fast paths, as well as the general statements behind them.

A fast path declines silently, for example if an event has a subject or an ordered endpoint. The API cannot show which
path ran, so a trigger notes the statement behind each change of a delivery's status.
"""

from collections import Counter
from hashlib import sha256

from relay.store.db import statements

_TRACE = """
    do $$ begin
        create schema chaos;
        create unlogged table chaos.writes (statement bytea, status text);
        create function chaos.note_write() returns trigger language plpgsql as $body$ begin
            insert into chaos.writes values (sha256(convert_to(current_query(), 'utf8')), new.status);
            return null;
        end $body$;
        create trigger note_write after insert or update of status on deliveries
            for each row execute function chaos.note_write();
    end $$
"""
_ALWAYS_REACHED = (
    ("append_events", "pending"),
    ("claim_unblocked", "in_flight"),
    ("claim_deliveries", "in_flight"),
    ("record_successes", "delivered"),
    ("record_attempts", "delivered"),
)


def trace(world):
    world.fetch(_TRACE)


def assert_reached(world):
    """A miss is a gap in the test, so it is no `Violation`."""
    names = {sha256(statements.text(name).encode()).digest(): name for name in statements.load()}
    writes = Counter((names.get(digest), status) for digest, status in world.fetch("select * from chaos.writes"))
    single_append = ("append_and_lease", "in_flight") if world.offers_leases else ("append_one_event", "pending")
    missed = {single_append, *_ALWAYS_REACHED} - writes.keys()
    assert not missed, f"No delivery went through {missed}. The seed reached {writes}."
