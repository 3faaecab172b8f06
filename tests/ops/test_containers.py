"""Static tests for `docker-compose.yml` and the Dockerfile, which need no container engine.

`tests/system/containers` runs them on Docker.
"""

import ipaddress
import json
import re
import shutil
import subprocess
from collections.abc import Mapping
from pathlib import Path

import pytest

from relay.process.roles import Role, shutdown_timeouts
from relay.process.worker_pool import KILL_TIMEOUT_SECONDS
from relay.settings import read
from relay.store.encryption.vault import new_key
from tests.docs.tree import ROOT
from tests.support.containers import COMPOSE, HADOLINT, compose, dockerfile, run_tool
from tests.support.doc_blocks import block

RELAY_SERVICES = ("init", "gateway", "dispatcher", "testkit")


def test_compose_file_is_valid_without_warnings() -> None:
    result = run_tool(*COMPOSE, "config", "--quiet")
    assert (result.returncode, result.stdout, result.stderr) == (0, "", "")


def test_dockerfiles_pass_hadolint() -> None:
    result = run_tool(HADOLINT, "--no-color", "Dockerfile", "ops/grafana/Dockerfile", "ops/prometheus/Dockerfile")
    assert (result.returncode, result.stdout, result.stderr) == (0, "", "")


def test_no_service_mounts_a_file_of_the_clone() -> None:
    """A mount keeps the file's mode, so a clone made under `umask 027` would break the service."""
    document = compose()
    for service in document["services"].values():
        assert {mount["type"] for mount in service.get("volumes", [])} <= {"volume"}
    assert [name for name, config in document["configs"].items() if "file" in config] == []


def test_builder_copies_only_files_that_reach_it() -> None:
    allowed = [ROOT / line[1:] for line in (ROOT / ".dockerignore").read_text().split() if line.startswith("!")]
    sources = []
    for instruction, arguments in dockerfile()["builder"].steps:
        if instruction == "COPY":
            sources += [ROOT / source for source in arguments.split()[:-1]]

    assert set(sources) == set(allowed)
    assert [source for source in sources if not source.exists()] == []


@pytest.mark.requires_tool("git")
def test_windows_checkout_has_the_same_bytes(tmp_path: Path) -> None:
    files = {"Dockerfile": b"a\nb\n", "tests/released/0.6.0/lf.txt": b"a\n", "tests/released/0.6.0/crlf.txt": b"a\r\n"}
    shutil.copy(ROOT / ".gitattributes", tmp_path)
    for name, content in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_bytes(content)

    for command in (["init"], ["add", "."], ["checkout-index", "--all", "--prefix=clone/"]):
        result = run_tool("git", "-c", "core.autocrlf=true", *command, directory=tmp_path)
        assert result.returncode == 0, result.stderr

    assert {name: (tmp_path / "clone" / name).read_bytes() for name in files} == files


def test_each_image_is_built_once() -> None:
    images = {compose()["services"][name]["image"] for name in RELAY_SERVICES}
    assert len(images) == len(RELAY_SERVICES)


def test_ports_are_published_on_loopback_only() -> None:
    published = {
        port["published"]: (name, port.get("host_ip"))
        for name, each in compose()["services"].items()
        for port in each.get("ports", [])
    }
    assert {address for _, address in published.values()} == {"127.0.0.1"}
    assert (published["8080"][0], published["5433"][0]) == ("gateway", "postgres")


@pytest.mark.parametrize("subnet", ["", "10.99.0.0/24"])
def test_egress_allows_only_receivers_network(subnet: str) -> None:
    document = compose(**({"RECEIVERS_SUBNET": subnet} if subnet else {}))
    services = document["services"]
    config = document["networks"]["receivers"]["ipam"]["config"][0]
    allowed = {services[name]["environment"]["RELAY_EGRESS_ALLOW_CIDRS"] for name in ("gateway", "dispatcher")}
    assert allowed == {config["subnet"]}
    assert ipaddress.ip_network(config["subnet"]).is_private
    members = {name for name, each in services.items() if "receivers" in each["networks"]}
    assert members == {"gateway", "dispatcher", "testkit"}


def test_compose_file_contains_no_relay_secrets() -> None:
    environments = {name: each.get("environment") or {} for name, each in compose()["services"].items()}
    for name in RELAY_SERVICES:
        variables = {key: text for key, text in environments[name].items() if key.startswith("RELAY_")}
        settings = read({key: text for key, text in variables.items() if not key.endswith("_FILE")})
        assert (settings.secret_keys, settings.api_key, settings.testkit_secret) == (None, None, None)


PASSWORDS = {"POSTGRES_PASSWORD": "superuser", "POSTGRES_RELAY_PASSWORD": "owner"}


def _config_with_env_file(directory: Path, text: str) -> subprocess.CompletedProcess[str]:
    """Resolve a copy of the Compose files that has this `.env`."""
    shutil.copy(ROOT / "docker-compose.yml", directory)
    shutil.copytree(ROOT / "ops/compose", directory / "ops/compose")
    (directory / ".env").write_text(text)
    return run_tool(COMPOSE[0], "config", "--format", "json", directory=directory, SETTINGS_FILE="")


def _production_env_file() -> str:
    """Return the manual's `.env`, with passwords filled in."""
    text = block("docs/operations/deployment.md", "COMPOSE_FILE=").text
    return re.sub(r"(?m)(\w+)=$", lambda found: f"{found[1]}={PASSWORDS[found[1]]}", text) + "\n"


@pytest.mark.parametrize("production", [False, True])
def test_env_file_reaches_relay_except_for_host_settings(tmp_path: Path, production: bool) -> None:
    host = (
        "DATABASE_URL=postgresql:///host\nDATABASE_URL_FILE=/host\nRELAY_BIND=127.0.0.1:1\nRELAY_URL=http://host\n"
        "RELAY_METRICS_BIND=127.0.0.1:2\nRELAY_API_KEY=host\nRELAY_SECRET_KEYS=host\nRELAY_TLS_CERT=/host\n"
    )
    wanted = "RELAY_WORKERS=2\nRELAY_REQUIRE_HTTPS=true\nRELAY_ALLOWED_PORTS=8443\n"
    first = _production_env_file() if production else "POSTGRES_PASSWORD=superuser\n"
    services = json.loads(_config_with_env_file(tmp_path, first + host + wanted).stdout)["services"]
    for name in ("init", "gateway", "dispatcher"):
        environment = services[name]["environment"]
        settings = read(environment, read_text=lambda _: new_key().expose())
        assert (settings.workers, settings.require_https, environment["RELAY_ALLOWED_PORTS"]) == (2, True, "8443")
        assert (str(settings.bind), str(settings.metrics_bind)) == ("0.0.0.0:8080", "0.0.0.0:9091")
        assert [text for text in environment.values() if "host" in text or text == "superuser"] == []


def test_production_has_no_receiver_and_default_egress_rules(tmp_path: Path) -> None:
    left_over = "RELAY_ALLOW_PRIVATE_ENDPOINTS=true\nRECEIVERS_SUBNET=10.9.0.0/24\n"
    result = _config_with_env_file(tmp_path, _production_env_file() + left_over)
    assert (result.returncode, result.stderr) == (0, "")
    document, demo, defaults = json.loads(result.stdout), compose(), read({})
    services = document["services"]
    assert set(services) == set(demo["services"]) - {"testkit"}
    assert (list(document["networks"]), document["volumes"]) == (["inner"], demo["volumes"])
    assert "ports" not in services["postgres"]
    assert services["postgres"]["environment"] == PASSWORDS
    for name in ("init", "gateway", "dispatcher"):
        settings = read(_settings(services[name]["environment"]))
        for field in ("allow_private_endpoints", "egress_allow_cidrs", "require_https", "allowed_ports"):
            assert getattr(settings, field) == getattr(defaults, field)
        assert services[name]["environment"]["PGPASSWORD"] == "owner"


@pytest.mark.parametrize("missing", PASSWORDS)
def test_production_has_no_default_passwords(tmp_path: Path, missing: str) -> None:
    result = _config_with_env_file(tmp_path, f"{_production_env_file()}{missing}=\n")
    assert (result.returncode, missing in result.stderr) == (1, True)


@pytest.mark.parametrize("default", [None, *PASSWORDS])
def test_production_database_rejects_the_demonstration_password(tmp_path: Path, default: str | None) -> None:
    result = _config_with_env_file(tmp_path, _production_env_file() + (f"{default}=relay\n" if default else ""))
    postgres = json.loads(result.stdout)["services"]["postgres"]
    (tmp_path / "docker-entrypoint.sh").symlink_to("/bin/echo")
    command = [word.replace("$$", "$") for word in (*postgres["entrypoint"], *postgres["command"])]
    started = run_tool(*command, directory=tmp_path, PATH=f"{tmp_path}:/bin", **postgres["environment"])
    assert (started.returncode, started.stdout) == ((1, "") if default else (0, "postgres\n"))


def test_default_image_runs_all_of_relay() -> None:
    *_, default = dockerfile().values()
    assert (*default.entrypoint, *default.command) == ("relay", "up", "--single-process")


def test_images_run_as_numeric_non_root_user_without_shell() -> None:
    stages = dockerfile()
    for name, command in (
        ("gateway", ("gateway",)),
        ("dispatcher", ("dispatcher",)),
        ("testkit", ("admin", "testkit")),
    ):
        assert re.fullmatch(r"[1-9]\d+:[1-9]\d+", stages[name].user)
        assert (stages[name].entrypoint, stages[name].command) == (("relay",), command)
        assert stages[name].health[0] == "python"


def test_containers_are_read_only_and_unprivileged() -> None:
    for name in RELAY_SERVICES:
        each = compose()["services"][name]
        assert each["read_only"]
        assert each["cap_drop"] == ["ALL"]
        assert each["security_opt"] == ["no-new-privileges:true"]
        assert each["tmpfs"] == ["/tmp"]  # noqa: S108 - a directory inside a container


def test_stop_grace_period_exceeds_shutdown_time() -> None:
    for role in (Role.GATEWAY, Role.DISPATCHER):
        each = compose()["services"][role]
        max_stop_seconds = shutdown_timeouts(role, read(_settings(each["environment"]))).stop + KILL_TIMEOUT_SECONDS
        assert _seconds(each["stop_grace_period"]) > max_stop_seconds


def test_documented_role_matches_compose_role() -> None:
    script = compose()["configs"]["role"]["content"]
    statements = [line for line in script.splitlines() if not line.startswith("\\getenv") and "revoke" not in line]
    documented = block("docs/operations/deployment.md", "create role relay").text
    assert documented.splitlines() == statements


def _settings(environment: Mapping[str, str]) -> dict[str, str]:
    return {name: text for name, text in environment.items() if not name.endswith("_FILE")}


def _seconds(duration: str) -> float:
    minutes, _, seconds = duration.rpartition("m")
    return 60 * float(minutes or 0) + float(seconds.rstrip("s") or 0)
