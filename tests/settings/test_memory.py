"""The HTTP pool's default and a sandbox's heap follow the memory limit. A configured pool size always applies."""

import json

import pytest

from relay.app.dispatcher import log_http_pool, send_limits
from relay.app.wiring.service_settings import published_settings
from relay.cli.main import main
from relay.operations.doctor.findings import warning
from relay.operations.doctor.machine import diagnose_settings
from relay.operations.doctor.running import merge_settings
from relay.portability import resources
from relay.settings import memory, memory_warnings, read


def limit_memory(monkeypatch, mib):
    monkeypatch.setattr(memory, "usable_memory", lambda: mib * 2**20)


@pytest.mark.parametrize(
    ("mib", "configured", "size", "warnings"),
    [
        (128, "", 512, 0),
        (512, "", 1_024, 0),
        (768, "", 1_536, 0),
        (4_096, "", 2_048, 0),
        (128, "512", 512, 0),
        (512, "1024", 1_024, 0),
        (512, "1536", 1_536, 1),
        (512, "5000", 5_000, 1),
    ],
)
def test_only_the_default_pool_shrinks(monkeypatch, mib, configured, size, warnings):
    limit_memory(monkeypatch, mib)
    settings = read({"RELAY_HTTP_POOL": configured})
    assert (send_limits(settings).pool_size(65_536), len(memory_warnings(settings))) == (size, warnings)


@pytest.mark.parametrize(("mib", "heap_mib"), [(512, 160), (768, 336), (1_024, 576), (8_192, 2_048)])
def test_sandbox_leaves_memory_for_its_parents_payload(monkeypatch, mib, heap_mib):
    monkeypatch.setattr(resources, "usable_memory", lambda: mib * 2**20)
    assert resources.sandbox_limit(2_048 * 2**20) == heap_mib * 2**20


@pytest.mark.parametrize(("configured", "shown", "warnings"), [("", "1024", 0), ("5000", "5000", 1)])
def test_config_shows_the_size_that_applies(monkeypatch, capsys, configured, shown, warnings):
    limit_memory(monkeypatch, 512)
    monkeypatch.setattr("relay.cli.commands.admin.config.hard_open_file_limit", lambda: 65_536)
    monkeypatch.setenv("RELAY_HTTP_POOL", configured)
    assert main(["admin", "config", "--json"]) == 0
    out, err = capsys.readouterr()
    values = {row["name"]: row["value"] for row in json.loads(out)}
    assert (values["RELAY_HTTP_POOL"], err.count("RELAY_HTTP_POOL")) == (shown, warnings)


def test_config_shows_the_size_that_the_open_file_limit_allows(monkeypatch, capsys):
    monkeypatch.setattr("relay.cli.commands.admin.config.hard_open_file_limit", lambda: 2_400)
    assert main(["admin", "config"]) == 0
    assert "600" in capsys.readouterr().err


def test_doctor_names_the_pool_of_the_running_service():
    found = merge_settings(read({}), {"dispatcher": published_settings(read({"RELAY_HTTP_POOL": "3000"}))})
    assert "RELAY_HTTP_POOL=3000" in found.findings[0].text


def test_doctor_warns_about_a_pool_that_does_not_fit(monkeypatch):
    limit_memory(monkeypatch, 512)
    (finding,) = diagnose_settings(read({"RELAY_HTTP_POOL": "5000"}))
    assert finding == warning("settings", finding.text)


@pytest.mark.parametrize(
    ("configured", "open_files", "logged"),
    [
        ("", 65_536, []),
        ("0", 65_536, []),
        ("5000", 65_536, [("http_pool_exceeds_memory", 5_000)]),
        ("5000", 8_000, [("http_pool_lowered", 2_000), ("http_pool_exceeds_memory", 2_000)]),
        ("", 2_400, [("http_pool_lowered", 600)]),
    ],
)
def test_dispatcher_logs_the_size_that_applies(monkeypatch, caplog, configured, open_files, logged):
    limit_memory(monkeypatch, 512)
    with caplog.at_level("INFO", "relay"):
        log_http_pool(read({"RELAY_HTTP_POOL": configured}), open_files)
    assert [(each.msg, each.fields["connections"]) for each in caplog.records] == logged
