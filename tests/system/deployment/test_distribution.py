"""Install Relay from an sdist's wheel and from a Git URL, each in a fresh environment outside the checkout."""

import os
import shutil
import subprocess
import sys

import pytest

from tests.docs.tree import ROOT
from tests.support.installation import Service
from tests.support.main_job import run_main_job
from tests.support.source_archives import create_repository
from tests.support.tools import downloaded

pytestmark = [pytest.mark.slow, pytest.mark.requires_tool("git")]


def run(*command, cwd):
    offline = {"PIP_NO_INDEX": "1", "PIP_FIND_LINKS": str(downloaded("wheels")), "PIP_DISABLE_PIP_VERSION_CHECK": "1"}
    result = subprocess.run(
        command, cwd=cwd, env=os.environ | offline, capture_output=True, text=True, timeout=600, check=False
    )
    assert result.returncode == 0, result.stderr


@pytest.mark.parametrize("source", ["wheel", "git"])
async def test_installed_relay_runs_the_main_job_and_has_the_ops_files(source, embedded_installation, tmp_path):
    repository = create_repository(tmp_path / "repository")
    requirement, programs = f"git+{repository.as_uri()}", tmp_path / "venv" / "bin"
    if source == "wheel":
        run(sys.executable, "-c", "from setuptools import build_meta; build_meta.build_sdist('dist')", cwd=repository)
        run(sys.executable, "-m", "pip", "wheel", "--no-deps", *repository.glob("dist/*.tar.gz"), cwd=tmp_path)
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
