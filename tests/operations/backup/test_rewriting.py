"""A dump's SQL is adapted to the target, and its text is left alone."""

import pytest

from relay.operations.backup.rewriting import make_portable, move_to_schema

ALTER = 'ALTER TABLE ONLY "Web hooks".journal ALTER COLUMN "at" SET ({});'


@pytest.mark.parametrize(
    ("options", "expected"),
    [("pg_attver=1", ""), ("other='a'", ""), ("pg_attver=1, n_distinct=-0.5", ALTER.format("n_distinct=-0.5"))],
)
def test_only_portable_column_options_remain(options, expected):
    assert make_portable(f"-- Name: it's\n{ALTER.format(options)}\n'a'") == f"-- Name: it's\n{expected}\n'a'"


@pytest.mark.parametrize("quote", ["'", "$$", "$_$"])
def test_text_is_unchanged(quote):
    script = f"AS {quote}relay.endpoint.disabled\n{ALTER.format('pg_attver=1')}\nSET transaction_timeout = 0;\n{quote};"
    assert move_to_schema(make_portable(script), "relay", "public") == script


@pytest.mark.parametrize(
    ("script", "expected"),
    [
        ('relay.a, "relay"."b", my_relay.c, relay', """"it's".a, "it's"."b", my_relay.c, relay"""),
        ("OWNED BY relay.relay.id", """OWNED BY "it's".relay.id"""),
        ("'relay.a'::relay.kind", """'relay.a'::"it's".kind"""),
        ("nextval('relay.a'::regclass)", """nextval('"it''s".a'::regclass)"""),
        ("pg_catalog.setval('relay.a', 1)", """pg_catalog.setval('"it''s".a', 1)"""),
        ("    SET search_path TO 'relay', 'pg_temp'", "    SET search_path TO 'it''s', 'pg_temp'"),
    ],
)
def test_names_move_to_the_target_schema(script, expected):
    assert move_to_schema(script, "relay", "it's") == expected
