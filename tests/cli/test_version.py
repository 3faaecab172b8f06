"""The command, both clients, the image and the chart have the version of the source, and one command sets it."""

import json
import re
import shutil
import subprocess
import sys
import tomllib

import pytest
import yaml

from relay import __version__
from scripts.set_version import updated_files
from tests.docs.tree import ROOT, project_files
from tests.support.containers import dockerfile

CLIENTS = ROOT / "clients"


def test_command_prints_the_version_of_the_running_code():
    printed = subprocess.check_output([sys.executable, "-m", "relay", "--version"], text=True, timeout=120)

    assert printed == f"relay {__version__}\n"


def test_clients_have_the_same_version():
    python = tomllib.loads((CLIENTS / "python/pyproject.toml").read_text())
    package = json.loads((CLIENTS / "typescript/package.json").read_text())
    lock = json.loads((CLIENTS / "typescript/package-lock.json").read_text())

    assert python["project"]["version"] == __version__
    assert {each["version"] for each in (package, lock, lock["packages"][""])} == {__version__.replace(".dev", "-dev.")}


def test_chart_has_the_same_version():
    chart = yaml.safe_load((ROOT / "ops/helm/relay/Chart.yaml").read_text())

    assert (chart["appVersion"], chart["version"]) == (__version__, __version__.replace(".dev", "-dev."))


def test_image_has_the_same_version():
    assert dockerfile()["relay"].labels["org.opencontainers.image.version"] == __version__


def test_docs_name_no_package_file_by_version():
    """`make version` does not edit the docs, so they write `relay_webhooks-*.whl`."""
    name = re.compile(r"relay[a-z_-]*-\d+\.\d+\.\d+\S*\.(?:whl|tgz|tar\.gz)")
    pages = [path for path in project_files() if path.suffix == ".md" and path.name != "CHANGELOG.md"]

    assert [each for page in pages for each in name.findall(page.read_text())] == []


@pytest.fixture
def copy(tmp_path):
    """A directory with the files that hold the version."""
    for name in updated_files(ROOT, __version__):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, tmp_path / name)
    return tmp_path


@pytest.mark.parametrize(("version", "semver"), [("91.2.0", "91.2.0"), ("91.2.0.dev3", "91.2.0-dev.3")])
def test_setting_the_version_changes_every_place_and_nothing_else(copy, version, semver):
    texts = updated_files(copy, version)
    for name, text in texts.items():
        (copy / name).write_text(text)

    assert {name: re.findall(r"\b91\.2\.0[\w.-]*", text) for name, text in texts.items()} == {
        "src/relay/__init__.py": [version],
        "clients/python/pyproject.toml": [version],
        "clients/typescript/package.json": [semver],
        "clients/typescript/package-lock.json": [semver, semver],
        "Dockerfile": [version],
        "ops/helm/relay/Chart.yaml": [semver, version],
    }
    assert updated_files(copy, __version__) == {name: (ROOT / name).read_text() for name in texts}


@pytest.mark.parametrize("version", ["", "1.2", "v1.2.0", "1.02.0", "1.2.0-dev.0", "1.2.0rc1", "1.2.0\n"])
def test_invalid_version_is_rejected(version):
    with pytest.raises(ValueError, match="VERSION="):
        updated_files(ROOT, version)


def test_file_without_a_version_is_reported(copy):
    (copy / "Dockerfile").write_text("FROM scratch\n")

    with pytest.raises(ValueError, match="Dockerfile"):
        updated_files(copy, "1.2.0")
