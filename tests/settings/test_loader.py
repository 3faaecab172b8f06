"""Tests for loading settings from the environment."""

import re
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.auth.secret import Secret
from relay.domain.delivery.backoff import RetryPolicy
from relay.settings import LogFormat, Origin, Settings, SettingsError, check_database, read, security_warnings
from relay.settings.definitions import setting_definitions
from tests.support.messages import numbers

KEY = "A" * 43 + "="


def errors_of(environ: dict[str, str]) -> dict[str, str]:
    """Return the error message for each variable of an invalid environment."""
    with pytest.raises(SettingsError) as raised:
        read(environ)
    return {error.name: error.detail for error in raised.value.problems}


def test_empty_environment_gives_defaults() -> None:
    settings = read({})
    assert str(settings.bind) == "127.0.0.1:8080"
    assert (settings.connect_timeout_secs, settings.read_timeout_secs, settings.total_timeout_secs) == (
        3,
        5,
        10,
    )
    assert settings.retry == RetryPolicy(12, 2, 300, 1800, 0.2)
    assert (settings.database_url, settings.broker_url, settings.secret_keys) == (None, None, None)


def test_unrelated_variables_are_ignored() -> None:
    assert read({"PATH": "/bin", "RELAYED": "1", "DATABASE_URLS": "x"}) == read({})


def test_all_errors_are_reported_together() -> None:
    errors = errors_of(
        {"RELAY_WORKERS": "many", "RELAY_BNID": "x", "RELAY_LEASE_SECS": "12", "RELAY_RETRY_JITTER": "1.5"}
    )
    assert set(errors) == {"RELAY_WORKERS", "RELAY_BNID", "RELAY_LEASE_SECS", "RELAY_RETRY_JITTER"}


def error_text(environ: dict[str, str]) -> str:
    """Return the error text for an environment, or an empty string if it is valid."""
    try:
        read(environ)
    except SettingsError as error:
        return str(error)
    return ""


URLS = [
    row.name for row in setting_definitions() if row.name.endswith(("_URL", "_ENDPOINT")) or row.name == "RELAY_URL"
]


@given(
    st.sampled_from(URLS),
    st.sampled_from(["http", "postgresql", "redis", "ftp", ""]),
    st.text("abc019@:/?#[]%&=, \\'\"", max_size=6),
    st.sampled_from(["@host:1/x", "@host:x/", "@[::1/", "@", ""]),
)
def test_errors_never_show_url_password(name: str, scheme: str, around: str, rest: str) -> None:
    message = error_text({name: f"{scheme}://user:hunter2{around}hunter2{rest}?api_key=hunter2"})
    assert "hunter2" not in message
    assert not message or name in message


@given(st.sampled_from([row.name for row in setting_definitions()]))
def test_errors_never_show_url_given_to_wrong_setting(name: str) -> None:
    assert "hunter2" not in error_text({name: "postgresql://user:hunter2@host:x/"})


def test_message_has_one_line_per_error() -> None:
    with pytest.raises(SettingsError) as raised:
        read({"RELAY_WORKERS": "many", "RELAY_CLAIM_BATCH": "-1"})
    first, second = str(raised.value).splitlines()
    assert ("RELAY_WORKERS" in first, "'many'" in first, numbers(first)) == (True, True, [1, 64])
    assert ("RELAY_CLAIM_BATCH" in second, "'-1'" in second, numbers(second)[-2:]) == (True, True, [1, 5000])


@pytest.mark.parametrize(
    ("misspelled", "suggestion"),
    [
        ("RELAY_BREAKER_TRESHOLD", "RELAY_BREAKER_THRESHOLD"),
        ("RELAY_LEASE_SECONDS", "RELAY_LEASE_SECS"),
        ("RELAY_METRICS_BND", "RELAY_METRICS_BIND"),
        ("RELAY_DATABASE_URL", "DATABASE_URL"),
        ("RELAY_BREAKER_ENABLED", "RELAY_BREAKER"),
        ("RELAY_REQUIRE_HTTPS_DISABLED", "RELAY_REQUIRE_HTTPS"),
        ("RELAY_BROKER", "RELAY_BROKER_URL or RELAY_BROKER_SWEEP_SECS"),
        ("RELAY_WORKERS_ENABLED", "RELAY_WORKERS"),
        ("RELAY_TIMEOUT_SECS", "RELAY_CONNECT_TIMEOUT_SECS, RELAY_READ_TIMEOUT_SECS or RELAY_TOTAL_TIMEOUT_SECS"),
    ],
)
def test_unknown_name_suggests_nearest_setting(misspelled: str, suggestion: str) -> None:
    named = re.compile(r"(?:RELAY|DATABASE)_\w+").findall
    assert {name: named(detail) for name, detail in errors_of({misspelled: "5"}).items()} == {
        misspelled: named(suggestion)
    }


@pytest.mark.parametrize(
    ("name", "text", "item"),
    [
        *[
            ("RELAY_EGRESS_ALLOW_HOSTS", f"web:80,{entry}", repr(entry))
            for entry in ("web", "*.web:80", "web:*", "http://web:80", "web:80/a:80", "10.0.0.0/8", "[::80]")
        ],
        ("RELAY_EGRESS_ALLOW_CIDRS", "10.0.0.0/8,fo", "'fo'"),
        ("RELAY_EGRESS_ALLOW_CIDRS", "10.1.2.3/8, fd00::/8", "'10.1.2.3/8'"),
        ("RELAY_ALLOWED_PORTS", "443,https", "'https'"),
    ],
)
def test_invalid_list_item_is_named(name: str, text: str, item: str) -> None:
    assert item in errors_of({name: text})[name]


@pytest.mark.parametrize("networks", ["0.0.0.0/0", "::/0", "10.0.0.0/8,0.0.0.0/1"])
def test_overly_broad_network_warns(networks: str) -> None:
    (warning,) = security_warnings(read({"RELAY_EGRESS_ALLOW_CIDRS": networks}))
    assert networks.rpartition(",")[2] in warning
    assert "10.0.0.0/8" not in warning


def test_private_networks_do_not_warn() -> None:
    assert security_warnings(read({"RELAY_EGRESS_ALLOW_CIDRS": "10.0.0.0/8,fc00::/7"})) == ()


def test_unknown_name_without_match_points_to_config_command() -> None:
    assert "relay admin config" in errors_of({"RELAY_ZZZZZZZZZZZZ": "1"})["RELAY_ZZZZZZZZZZZZ"]


def test_blank_unknown_variable_is_rejected() -> None:
    assert "RELAY_LEASE_SEC" in errors_of({"RELAY_LEASE_SEC": ""})


@pytest.mark.parametrize(
    "name", ["RELAY_SERVICE_HOST", "RELAY_SERVICE_PORT_HTTP", "RELAY_PORT", "RELAY_PORT_8080_TCP_ADDR"]
)
def test_kubernetes_variables_are_ignored(name: str) -> None:
    assert read({name: "tcp://10.0.0.1:8080"}) == read({})


@pytest.mark.parametrize("name", ["RELAY_PORT", "RELAY_PORT_HTTP"])
def test_guessed_port_setting_is_rejected(name: str) -> None:
    assert name in errors_of({name: "9000"})


def test_blank_variable_counts_as_unset() -> None:
    settings = read({"RELAY_WORKERS": "  ", "DATABASE_URL": ""})
    assert settings == read({})
    assert settings.origin("RELAY_WORKERS") is Origin.DEFAULT


def test_surrounding_whitespace_is_stripped() -> None:
    assert read({"RELAY_API_KEY": " key\n"}).api_key == Secret("key")


def test_development_mode_allows_http_and_any_port() -> None:
    settings = read({"RELAY_ALLOW_PRIVATE_ENDPOINTS": "true"})
    assert (settings.require_https, settings.allowed_ports) == (False, None)
    assert settings.origin("RELAY_REQUIRE_HTTPS") is Origin.FOLLOWS
    assert settings.origin("RELAY_ALLOWED_PORTS") == "follows RELAY_ALLOW_PRIVATE_ENDPOINTS"


def test_production_mode_requires_https_on_port_443() -> None:
    settings = read({})
    assert (settings.require_https, settings.allowed_ports) == (True, frozenset({443}))


@pytest.mark.parametrize("private", ["true", "false"])
def test_development_defaults_can_be_overridden(private: str) -> None:
    settings = read(
        {
            "RELAY_ALLOW_PRIVATE_ENDPOINTS": private,
            "RELAY_REQUIRE_HTTPS": private,
            "RELAY_ALLOWED_PORTS": "8443, 443",
        }
    )
    assert settings.require_https is (private == "true")
    assert settings.allowed_ports == frozenset({443, 8443})
    assert settings.origin("RELAY_REQUIRE_HTTPS") is Origin.ENVIRONMENT


def test_invalid_development_flag_is_reported_once() -> None:
    assert set(errors_of({"RELAY_ALLOW_PRIVATE_ENDPOINTS": "perhaps"})) == {"RELAY_ALLOW_PRIVATE_ENDPOINTS"}


def test_command_line_overrides_environment_overrides_command_defaults() -> None:
    settings = read(
        {"RELAY_WORKERS": "2", "RELAY_JOURNAL_QUORUM": "3"},
        command_defaults={"RELAY_JOURNAL_QUORUM": "2", "RELAY_METRICS_BIND": "127.0.0.1:9091"},
        command_line={"RELAY_WORKERS": "4", "RELAY_ALLOW_PRIVATE_ENDPOINTS": "true"},
    )
    assert (settings.workers, settings.journal_quorum, str(settings.metrics_bind)) == (4, 3, "127.0.0.1:9091")
    assert settings.allowed_ports is None
    assert [
        settings.origin(name) for name in ("RELAY_WORKERS", "RELAY_JOURNAL_QUORUM", "RELAY_METRICS_BIND", "RELAY_URL")
    ] == [Origin.COMMAND_LINE, Origin.ENVIRONMENT, Origin.COMMAND_DEFAULT, Origin.DEFAULT]


def test_origin_of_unknown_setting_raises() -> None:
    with pytest.raises(KeyError):
        read({}).origin("RELAY_NOTHING")


@pytest.mark.parametrize(
    ("environ", "name", "advice"),
    [
        ({"RELAY_LEASE_SECS": "14.9"}, "RELAY_LEASE_SECS", 15),
        ({"RELAY_TOTAL_TIMEOUT_SECS": "56"}, "RELAY_LEASE_SECS", 61),
        ({"RELAY_CONNECT_TIMEOUT_SECS": "11"}, "RELAY_CONNECT_TIMEOUT_SECS", "RELAY_TOTAL_TIMEOUT_SECS"),
        ({"RELAY_READ_TIMEOUT_SECS": "10.5"}, "RELAY_READ_TIMEOUT_SECS", "RELAY_TOTAL_TIMEOUT_SECS"),
        ({"RELAY_GLOBAL_CONCURRENCY": "63"}, "RELAY_ENDPOINT_CONCURRENCY", 31),
        ({"RELAY_MAX_BATCH_BYTES": "1048575"}, "RELAY_MAX_PAYLOAD_BYTES", "RELAY_MAX_BATCH_BYTES"),
        ({"RELAY_RETRY_MAX_SECS": "1"}, "RELAY_RETRY_BASE_SECS", "RELAY_RETRY_MAX_SECS"),
        ({"RELAY_RETRY_WINDOW_SECS": "1.9"}, "RELAY_RETRY_WINDOW_SECS", "RELAY_RETRY_BASE_SECS"),
        ({"RELAY_BREAKER_MAX_COOLDOWN_SECS": "29"}, "RELAY_BREAKER_COOLDOWN_SECS", "RELAY_BREAKER_MAX_COOLDOWN_SECS"),
        ({"RELAY_RETAIN_DELIVERED_DAYS": "1", "RELAY_IDEMPOTENCY_RETENTION_SECS": "86401"},
         "RELAY_IDEMPOTENCY_RETENTION_SECS", 86400),
        ({"RELAY_RETAIN_ATTEMPTS_DAYS": "2", "RELAY_RETRY_WINDOW_SECS": "172801"},
         "RELAY_RETAIN_ATTEMPTS_DAYS", 3),
        ({"RELAY_TLS_CERT": "cert.pem"}, "RELAY_TLS_CERT", "RELAY_TLS_KEY"),
        ({"RELAY_TLS_KEY": "key.pem"}, "RELAY_TLS_CERT", "RELAY_TLS_KEY"),
        ({"RELAY_TLS_CLIENT_CA": "ca.pem"}, "RELAY_TLS_CLIENT_CA", "RELAY_TLS_CERT"),
    ],
)  # fmt: skip
def test_conflicting_settings_are_rejected_with_advice(environ: dict[str, str], name: str, advice: str | int) -> None:
    errors = errors_of(environ)
    assert set(errors) == {name}
    assert advice in (errors[name] if isinstance(advice, str) else numbers(errors[name]))


@pytest.mark.parametrize(
    "environ",
    [
        {"RELAY_LEASE_SECS": "15"},
        {"RELAY_TOTAL_TIMEOUT_SECS": "55"},
        {"RELAY_GLOBAL_CONCURRENCY": "64"},
        {"RELAY_MAX_BATCH_BYTES": "1048576"},
        {"RELAY_RETRY_MAX_SECS": "2", "RELAY_RETRY_BASE_SECS": "2"},
        {"RELAY_RETRY_WINDOW_SECS": "2"},
        {"RELAY_TLS_CERT": "cert.pem", "RELAY_TLS_KEY": "key.pem", "RELAY_TLS_CLIENT_CA": "ca.pem"},
    ],
)
def test_settings_at_boundary_are_accepted(environ: dict[str, str]) -> None:
    assert set(environ) == {name for name in environ if read(environ).origin(name) is Origin.ENVIRONMENT}


def test_invalid_setting_causes_no_follow_on_errors() -> None:
    assert set(errors_of({"RELAY_TOTAL_TIMEOUT_SECS": "soon", "RELAY_LEASE_SECS": "9"})) == {"RELAY_TOTAL_TIMEOUT_SECS"}


@pytest.mark.parametrize("name", ["DATABASE_URL", "RELAY_SECRET_KEYS", "RELAY_BROKER_URL"])
def test_invalid_secret_is_not_echoed(name: str) -> None:
    with pytest.raises(SettingsError) as raised:
        read({name: "hunter2 hunter2"})
    assert "hunter2" not in str(raised.value) + repr(raised.value.problems)


def test_external_database_requires_secret_keys() -> None:
    settings = read({"DATABASE_URL": "postgresql://relay@db/relay"})
    with pytest.raises(SettingsError, match="relay admin secret-key"):
        check_database(settings)


@pytest.mark.parametrize("environ", [{}, {"DATABASE_URL": "postgres://db/relay", "RELAY_SECRET_KEYS": KEY}])
def test_embedded_or_keyed_database_passes_check(environ: dict[str, str]) -> None:
    settings = read(environ)
    check_database(settings)
    assert (settings.database_url is None) == (settings.secret_keys is None)


def test_seconds_accept_decimals() -> None:
    settings = read({"RELAY_RETRY_BASE_SECS": "0.05", "RELAY_POLL_SECS": "0.25"})
    assert (settings.retry_base_secs, settings.poll_secs) == (0.05, 0.25)


def test_log_format_is_case_insensitive_choice() -> None:
    assert read({"RELAY_LOG_FORMAT": "JSON"}).log_format is LogFormat.JSON
    assert all(word in errors_of({"RELAY_LOG_FORMAT": "xml"})["RELAY_LOG_FORMAT"] for word in ("xml", "json", "text"))


def test_settings_are_immutable() -> None:
    settings = read({})
    with pytest.raises(AttributeError):
        settings.workers = 2  # type: ignore[misc] # the assignment is meant to fail
    with pytest.raises(TypeError):
        settings.origins["RELAY_WORKERS"] = Origin.DEFAULT  # type: ignore[index] # meant to fail


def test_every_field_has_a_definition() -> None:
    fields = set(Settings.__dataclass_fields__) - {"origins", "files"}
    assert {row.field for row in setting_definitions()} == fields
    assert {row.name for row in setting_definitions()} == {
        "DATABASE_URL" if field == "database_url" else f"RELAY_{field.upper()}" for field in fields
    }


SECRETS = {"DATABASE_URL": "postgresql://relay:hunter2@db/relay", "RELAY_SECRET_KEYS": KEY, "RELAY_API_KEY": "hunter2"}


def test_secret_can_be_read_from_file(tmp_path: Path) -> None:
    named = {}
    for name, text in SECRETS.items():
        named[f"{name}_FILE"] = str(tmp_path / name)
        (tmp_path / name).write_text(f"{text}\n")
    settings = read(named)
    assert settings == read(SECRETS)
    assert {settings.origin(name) for name in SECRETS} == {Origin.FILE}


def test_unusable_secret_file_is_an_error(tmp_path: Path) -> None:
    file = tmp_path / "url"
    environ = {"DATABASE_URL_FILE": str(file)}
    errors = {errors_of(environ)["DATABASE_URL_FILE"]}
    for content in (b" \n", b"caf\xe9"):
        file.write_bytes(content)
        errors.add(errors_of(environ)["DATABASE_URL_FILE"])
    assert [str(file) in error for error in errors] == [True] * 3


def test_invalid_file_content_is_reported_without_echo(tmp_path: Path) -> None:
    (tmp_path / "keys").write_text("hunter2")
    errors = errors_of({"RELAY_SECRET_KEYS_FILE": str(tmp_path / "keys")})
    assert list(errors) == ["RELAY_SECRET_KEYS"]
    assert "hunter2" not in errors["RELAY_SECRET_KEYS"]


def test_secret_in_both_variable_and_file_is_an_error() -> None:
    errors = errors_of({"RELAY_API_KEY": "hunter2", "RELAY_API_KEY_FILE": "key"})
    assert list(errors) == ["RELAY_API_KEY_FILE"]
    assert re.search(r"RELAY_API_KEY\b", errors["RELAY_API_KEY_FILE"])


def test_only_secrets_support_file_suffix() -> None:
    assert "RELAY_WORKERS_FILE" in errors_of({"RELAY_WORKERS_FILE": "workers"})


@pytest.mark.parametrize(
    "url",
    [
        "redis://cache",
        "rediss://:secret@cache:6380/2?ssl_ca_certs=/ca.pem",
        "redis+sentinel://s1:26379,s2,[::1]:26379/mymaster",
        "rediss+sentinel://user:p%40ss@s1/mymaster/1",
    ],
)
def test_broker_url_accepts_server_or_sentinels(url: str) -> None:
    broker = read({"RELAY_BROKER_URL": url}).broker_url
    assert broker is not None
    assert broker.expose() == url


@pytest.mark.parametrize(
    "url",
    ["http://cache", "redis://", "redis://a,b", "redis+sentinel://a,b:99999/m", "redis+sentinel://a,/m", "redis:cache"],
)
def test_invalid_broker_url_is_rejected(url: str) -> None:
    assert set(errors_of({"RELAY_BROKER_URL": url})) == {"RELAY_BROKER_URL"}


@pytest.mark.parametrize("special", ["?", "/", "#", "?stream=", "?x="])
@pytest.mark.parametrize(
    ("name", "url"),
    [
        ("RELAY_BROKER_URL", "redis://default:9021{}hunter2@127.0.0.1:6379/0"),
        ("RELAY_BROKER_URL", "redis+sentinel://default:9021{}hunter2@s1,s2/mymaster"),
        ("RELAY_BROKER_URL", "redis+sentinel://s1,s2:9021{}hunter2@s1,s2/mymaster"),
        ("DATABASE_URL", "postgresql://relay:9021{}hunter2@127.0.0.1/relay"),
    ],
)
def test_unencoded_password_is_rejected_without_echo(name: str, url: str, special: str) -> None:
    """The first half of such a password parses as a port, and the second as a path, query or fragment."""
    with pytest.raises(SettingsError) as raised:
        read({name: url.format(special)})
    (error,) = raised.value.problems
    assert (error.name, "9021" in str(error), "hunter2" in str(error)) == (name, False, False)


def test_broker_requires_larger_connection_pool() -> None:
    assert read({"RELAY_DATABASE_POOL": "6"}).database_pool == 6
    assert set(errors_of({"RELAY_DATABASE_POOL": "6", "RELAY_BROKER_URL": "redis://cache"})) == {"RELAY_DATABASE_POOL"}


@pytest.mark.parametrize(
    "url",
    [
        "https://u:hunter2@proxy",
        "u:hunter2@proxy:3128",
        "http://u:1/hunter2@proxy",
        "http://u:1?hunter2@proxy",
        "http://p:0",
    ],
)
def test_invalid_proxy_url_is_rejected_without_showing_it(url):
    errors = errors_of({"RELAY_EGRESS_PROXY": url})
    assert set(errors) == {"RELAY_EGRESS_PROXY"}
    assert "hunter2" not in repr(errors)
