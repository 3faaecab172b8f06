"""Install Relay from an sdist's wheel and from a Git URL, each in a fresh environment outside the checkout."""

import shutil
import sys

import pytest

from tests.docs.tree import ROOT
from tests.support.installation import Service
from tests.support.main_job import run_main_job
from tests.support.packaging import create_repository, install, run_offline

pytestmark = [pytest.mark.slow, pytest.mark.requires_tool("git")]


@pytest.mark.parametrize("source", ["wheel", "git"])
async def test_installed_relay_runs_the_main_job_and_has_the_ops_files(source, embedded_installation, tmp_path):
    repository = create_repository(tmp_path / "repository")
    requirement = f"git+{repository.as_uri()}"
    if source == "wheel":
        run_offline(
            sys.executable, "-c", "from setuptools import build_meta; build_meta.build_sdist('dist')", cwd=repository
        )
        run_offline(sys.executable, "-m", "pip", "wheel", "--no-deps", *repository.glob("dist/*.tar.gz"), cwd=tmp_path)
        (requirement,) = tmp_path.glob("relay_webhooks-*.whl")
    programs = install(tmp_path / "venv", requirement)
    shutil.rmtree(repository)

    run_offline(programs / "relay", "ops-files", "written", cwd=tmp_path)
    for directory in ("prometheus/rules", "grafana/dashboards", "systemd"):
        run_offline("diff", "--recursive", ROOT / "ops" / directory, f"written/{directory}", cwd=tmp_path)

    environment = embedded_installation.environment | {"RELAY_BIND": "127.0.0.1:0", "RELAY_METRICS_BIND": "127.0.0.1:0"}
    up = Service("up", ("up",), environment, tmp_path / "up.log", program=programs / "relay")
    embedded_installation.services.append(up)
    up.start()
    await run_main_job(up)
    assert up.stop() == 0
