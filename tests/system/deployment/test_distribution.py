"""Install Relay from a wheel and from a Git URL, each in a fresh environment outside the checkout."""

import os
import shutil
import subprocess
import sys

import pytest

from tests.docs.tree import ROOT
from tests.support.installation import Service
from tests.support.main_job import run_main_job
from tests.support.tools import downloaded

pytestmark = [pytest.mark.slow, pytest.mark.requires_tool("git")]


def run(*command, cwd):
    offline = {"PIP_NO_INDEX": "1", "PIP_FIND_LINKS": str(downloaded("wheels")), "PIP_DISABLE_PIP_VERSION_CHECK": "1"}
    result = subprocess.run(
        command, cwd=cwd, env=os.environ | offline, capture_output=True, text=True, timeout=600, check=False
    )
    assert result.returncode == 0, result.stderr


@pytest.fixture
def repository(tmp_path):
    """A Git repository with the working tree's current sources."""
    copy = tmp_path / "repository"
    for name in ("src", "ops"):
        shutil.copytree(ROOT / name, copy / name, symlinks=True, ignore=shutil.ignore_patterns("__pycache__", "*-info"))
    for name in ("pyproject.toml", "README.md", "LICENSE"):
        shutil.copy(ROOT / name, copy)
    for arguments in (["init"], ["add", "."], ["commit", "--no-gpg-sign", "--message=Test"]):
        run("git", "-c", "user.name=Test", "-c", "user.email=test@example.com", *arguments, cwd=copy)
    return copy


@pytest.mark.parametrize("source", ["wheel", "git"])
async def test_installed_relay_runs_the_main_job_and_has_the_ops_files(
    source, repository, embedded_installation, tmp_path
):
    requirement, programs = f"git+{repository.as_uri()}", tmp_path / "venv" / "bin"
    if source == "wheel":
        run(sys.executable, "-m", "pip", "wheel", "--no-deps", repository, cwd=tmp_path)
        (requirement,) = tmp_path.glob("relay_webhooks-*.whl")
    run(sys.executable, "-m", "venv", "--without-pip", programs.parent, cwd=tmp_path)
    run(
        sys.executable,
        "-m",
        "pip",
        "--python",
        programs / "python",
        "install",
        "--no-compile",
        requirement,
        cwd=tmp_path,
    )
    shutil.rmtree(repository)

    run(programs / "relay", "ops-files", "written", cwd=tmp_path)
    for directory in ("prometheus/rules", "grafana/dashboards", "systemd"):
        run("diff", "--recursive", ROOT / "ops" / directory, f"written/{directory}", cwd=tmp_path)

    environment = embedded_installation.environment | {"RELAY_BIND": "127.0.0.1:0", "RELAY_METRICS_BIND": "127.0.0.1:0"}
    up = Service("up", ("up",), environment, tmp_path / "up.log", program=programs / "relay")
    embedded_installation.services.append(up)
    up.start()
    await run_main_job(up)
    assert up.stop() == 0
