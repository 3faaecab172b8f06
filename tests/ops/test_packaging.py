"""A wheel contains the files of `relay admin ops-files` and the Python client, even if built from a zip archive."""

import shutil
import subprocess
import sys

import pytest

from relay.gateway.api.openapi.packaged import DOCUMENT_FILE
from relay.operations.ops import write_ops_files
from tests.docs.tree import ROOT
from tests.support.packaging import create_repository, unpack_zip_archive

pytestmark = pytest.mark.requires_tool("git")


def python(*arguments, cwd):
    command = [sys.executable, *arguments]
    return subprocess.run(command, cwd=cwd, capture_output=True, text=True, timeout=300, check=False)


def build_wheel(source):
    """Build as pip does, where Relay itself cannot be imported."""
    hide_relay = "import sys; sys.modules['relay'] = None"
    return python("-c", f"{hide_relay}; from setuptools import build_meta; build_meta.build_wheel('dist')", cwd=source)


def contents(directory):
    return {path.name: path.read_bytes() for path in directory.iterdir() if path.is_file()}


@pytest.fixture
def source(tmp_path):
    return unpack_zip_archive(create_repository(tmp_path / "repository"), tmp_path / "source")


def test_wheel_from_a_zip_archive_has_the_ops_files_and_the_client(source, tmp_path):
    leftover = source / "build/lib/relay/from_another_version.sql"
    leftover.parent.mkdir(parents=True)
    leftover.touch()
    result = build_wheel(source)
    assert result.returncode == 0, result.stderr
    installed = tmp_path / "installed"
    shutil.unpack_archive(next(source.glob("dist/*.whl")), installed, "zip")
    # An upgrade or a rollback runs `pip install .` in the same checkout, so builds must share no files.
    assert not (installed / "relay" / leftover.name).exists()
    assert list(leftover.parent.iterdir()) == [leftover]
    assert (installed / DOCUMENT_FILE.relative_to(ROOT / "src")).is_file()

    # With `-m`, Python imports from the current directory first.
    result = python("-m", "relay", "admin", "ops-files", "written", cwd=installed)
    assert result.returncode == 0, result.stderr
    for name in ("prometheus/rules", "grafana/dashboards", "systemd", "caddy", "shards", "kubernetes"):
        assert contents(installed / "written" / name) == contents(ROOT / "ops" / name)
    for name in ("helm/relay", "helm/relay/templates", "helm/relay/rules"):
        assert contents(installed / "written" / name) == contents(ROOT / "ops" / name)
    write_ops_files(tmp_path / "from-checkout", overwrite=False)
    assert contents(installed / "written/docs") == contents(tmp_path / "from-checkout/docs")

    (installed / "relay_client").mkdir()  # This fails if the wheel has the name of the client's own package.
    (installed / "relay_client/__init__.py").write_text("raise RuntimeError('another version')")
    result = python("-m", "relay", "admin", "outbox", "schema", cwd=installed)
    assert (result.returncode, "relay_enqueue" in result.stdout) == (0, True), result.stderr

    shutil.rmtree(installed / "relay/operations/ops/files/systemd")
    result = python("-m", "relay", "admin", "ops-files", "incomplete", cwd=installed)
    assert (result.returncode, "systemd" in result.stderr, "Traceback" in result.stderr) == (1, True, False)
    assert not (installed / "incomplete").exists()


@pytest.mark.slow
def test_build_fails_without_the_ops_files(source):
    shutil.rmtree(source / "ops" / "grafana")
    result = build_wheel(source)
    assert (result.returncode, "grafana/dashboards" in result.stderr) == (1, True)
