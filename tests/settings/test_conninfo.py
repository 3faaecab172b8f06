"""The syntax of connection strings, and their defaults from the environment."""

import pytest

from relay.settings import parsers
from relay.settings.conninfo import InvalidConninfo, parse_conninfo, split, with_defaults


@pytest.mark.parametrize(
    ("text", "addresses"),
    [
        ("postgresql:///db", [(None, None)]),
        ("postgresql://u:p@one:1,[::1]:2,three/db", [("one", 1), ("::1", 2), ("three", None)]),
        ("postgresql:///db?host=/a,b&port=7", [("/a", 7), ("b", 7)]),
        ("postgresql://localhost:6/db?host=/cloudsql/p:r:i", [("/cloudsql/p:r:i", 6)]),
        ("host = a,::1 port='7,8' password=x://y", [("a", 7), ("::1", 8)]),
        ("host=db hostaddr=10.0.0.1", [("10.0.0.1", None)]),
    ],
)
def test_addresses(text, addresses):
    assert list(parse_conninfo(text).addresses) == addresses


@pytest.mark.parametrize("text", ["password=x hunter2", "password=x hunter2=y", "password='hunter2", "port=hunter2"])
def test_keyword_error_hides_the_password(text):
    with pytest.raises(InvalidConninfo) as raised:
        parse_conninfo(text)
    assert "hunter2" not in str(raised.value)


def test_keyword_form_is_shown_without_passwords():
    kind = parsers.DATABASE_URL
    assert kind.show(kind.parse("host=db password='a b' sslpassword=c")) == "password=*** sslpassword=*** host=db"


def test_string_overrides_service_which_overrides_variables(tmp_path):
    (tmp_path / ".pg_service.conf").write_text("[main]\nhost=service\nuser=service\npassword=a%b+ c\n")
    environ = {"HOME": str(tmp_path), "PGSERVICE": "main", "PGUSER": "variable", "PGPORT": "7", "PGHOST": "variable"}
    merged = split(with_defaults("host=given", environ))
    assert merged == {"host": "given", "user": "service", "password": "a%b+ c", "port": "7"}


def test_variable_can_imply_verification():
    merged = with_defaults("postgresql://db/relay", {"PGSSLROOTCERT": "system"})
    assert parse_conninfo(merged).parameters["sslmode"] == "verify-full"


@pytest.mark.parametrize("environ", [{"PGGSSENCMODE": "require"}, {"PGSERVICE": "absent"}, {"PGPASSWORD": "\udcff"}])
def test_unusable_variable_is_rejected(environ, tmp_path):
    with pytest.raises(InvalidConninfo):
        with_defaults("postgresql://db/relay", {"HOME": str(tmp_path), **environ})
