"""Database URLs in every dialect connect, and no error contains a password."""

import socket
import traceback
from itertools import product
from urllib.parse import quote

import psycopg
import pytest

from relay_client._database_url import connect, parse


@pytest.mark.parametrize(
    "url",
    [
        "postgresql://",
        "postgres://u:p%40%2F+@h:1/d%20b?sslmode=require&application_name=a@b",
        "postgresql://u:p?#:@h/d",
        "postgresql://a:1,b,[::1]:3/d?target_session_attrs=primary",
        "postgresql://%2Frun%2Fpg/d?ssl=true",
        "postgresql://h:1/d?user=a@b&password=a+b&options=-c%20timezone%3DGMT+1",
        "postgresql://:5/d?host=/cloudsql/a:b:c",
        "postgresql:///d?host=::1,b&port=1,2",
        "host=h password='a://b c'",
    ],
)
def test_libpq_forms_keep_their_meaning(url):
    assert parse(url) == psycopg.conninfo.conninfo_to_dict(url)


@pytest.mark.parametrize(
    ("url", "expected"),
    [
        ("postgresql+asyncpg://h?ssl=disable&prepared_statement_cache_size=0", "host=h sslmode=disable"),
        ("postgresql+asyncpg://h?ssl=verify-full&timeout=3", "host=h sslmode=verify-full connect_timeout=3"),
        ("postgresql+psycopg2://u:a/b@/d?host=a:1&host=b:2", "user=u password=a/b dbname=d host=a,b port=1,2"),
        ("postgresql+psycopg://?options=-c+search_path%3Ds", "options='-c search_path=s'"),
        ("postgresql+pg8000:///?unix_sock=/run/.s.PGSQL.5", "host=/run port=5"),
        ("postgresql://h?schema=s&connection_limit=5&pool_timeout=2", "host=h options='-c search_path=s'"),
        ("postgres://h?search_path=s&pool_max_conns=5", "host=h options='-c search_path=s'"),
        ("postgres://h?encoding=unicode&pool=5&prepared_statements=false", "host=h"),
        ("postgis://u:a@b%@h?conn_max_age=6", "user=u password=a@b% host=h"),
        ("psql://u@//cloudsql/a:b/d?currentSchema=s", "user=u host=/cloudsql/a:b dbname=d options='-c search_path=s'"),
    ],
)
def test_other_dialects_are_translated(url, expected):
    assert parse(url) == psycopg.conninfo.conninfo_to_dict(expected)


@pytest.mark.parametrize("url", ["postgresql://h?sslmod=require", "sqlite:///app.db", "postgresql://h:x", "text"])
def test_mistakes_are_rejected(url):
    with pytest.raises(psycopg.ProgrammingError):
        parse(url)


LAYOUTS = [
    *(f"{start}u:PW@HOST/absent" for start in ("postgres://", "mysql://", "postgres:/", "postgres:///", "", "dbname=")),
    '"postgres://u:PW@HOST/absent"',
    "postgres://u:PW",
    "postgres://u:PW@[::1/absent",
    "postgres://u%3APW@HOST/absent",
    "postgres://u:1/PW@HOST/absent",
    "postgres://HOST/absent?password=PW",
    "postgres://HOST/absent&password=PW",
    "postgres://HOST/absent?sslmode=require?password=PW",
    "postgres://HOST/absent?connect_timeout=1;password=PW",
    "jdbc:postgresql://HOST/absent?password=PW",
    "dbname=absent password=PW",
    "dbname=absent;password=PW",
    "host=h,password=PW",
]


@pytest.mark.isolated
def test_no_error_contains_part_of_a_password(shared_dsn, monkeypatch):
    def no_such_host(*_, **__):
        raise socket.gaierror

    server = psycopg.conninfo.conninfo_to_dict(shared_dsn)
    for name in ("host", "port", "user", "password"):
        monkeypatch.setenv(f"PG{name.upper()}", server.get(name, ""))
    monkeypatch.setattr(socket, "getaddrinfo", no_such_host)
    leaks = []
    for layout, middle in product(LAYOUTS, [*"@/?#%&=:, '\"[\\\né\0\udcff", "", "@zq/", "/?", "%40", "zq" * 40]):
        if layout.endswith(":PW") and "@" in middle:
            continue  # This is a valid URL with a shorter password and a host.
        url = layout.replace("HOST", quote(server["host"], safe="")).replace("PW", f"zq1{middle}zq2")
        with pytest.raises(psycopg.Error) as caught:
            connect(url)
        assert caught.value.__context__ is None
        text = "".join(traceback.format_exception(caught.value))
        for directory in server["host"].split("/"):  # Their random names can contain the marker.
            text = text.replace(directory, "") if "zq" in directory else text
        if "zq" in text:
            leaks.append((url, str(caught.value)))
    assert leaks == []
