"""The Makefile repairs a broken virtual environment, reports a failed download, and keeps targets' defaults apart."""

import os
import re
import shutil
import subprocess
import venv

import pytest

from tests.docs.tree import ROOT

pytestmark = pytest.mark.requires_tool("make")

INSTALL_STEPS = ["venv --clear .venv", "install_locks requirements.lock", "--editable ."]


@pytest.fixture
def clone(tmp_path):
    """A directory in which make considers Relay installed."""
    for name in ("Makefile", "requirements.lock", "pyproject.toml"):
        shutil.copy(ROOT / name, tmp_path)
    venv.create(tmp_path / ".venv", symlinks=True)
    (packages,) = tmp_path.glob(".venv/lib/*/site-packages")
    (packages / "pip.py").touch()
    (tmp_path / ".venv/.runtime").touch()
    return tmp_path


def dry_run(directory, *arguments):
    command, environment = ["make", "--dry-run", *arguments], {"PATH": os.environ["PATH"]}
    return subprocess.check_output(command, cwd=directory, env=environment, text=True, timeout=60)


def planned_steps(clone):
    plan = dry_run(clone, "run")
    return [step for step in INSTALL_STEPS if step in plan]


def test_working_environment_is_kept(clone):
    assert planned_steps(clone) == []


def test_installs_again_after_python_was_removed(clone):
    python = clone / ".venv/bin/python"
    python.unlink()
    python.symlink_to(clone / "removed")

    assert planned_steps(clone) == INSTALL_STEPS


def test_installs_again_if_the_packages_belong_to_another_python(clone):
    (packages,) = clone.glob(".venv/lib/python*")
    packages.rename(packages.with_name("python3.10"))

    assert planned_steps(clone) == INSTALL_STEPS


def test_tool_that_cannot_be_downloaded_fails_its_target(clone):
    shutil.copytree(ROOT / "scripts", clone / "scripts")
    command = [shutil.which("make"), ".tools/apache"]
    without_apt = {"PATH": str(clone)}

    result = subprocess.run(
        command, cwd=clone, env=without_apt, capture_output=True, text=True, timeout=60, check=False
    )

    assert result.returncode != 0
    assert "apt-get" in result.stderr
    assert not (clone / ".tools/apache").exists()


def test_help_lists_every_target_once():
    """A target would be left out if its comment named an unknown group."""
    listing = subprocess.check_output(["make"], cwd=ROOT, env={"PATH": os.environ["PATH"]}, text=True, timeout=60)
    targets = re.findall(r"^\.PHONY: (.+)$", (ROOT / "Makefile").read_text(), re.MULTILINE)

    assert sorted(re.findall(r"^  make (\S+)", listing, re.MULTILINE)) == sorted(targets)


def test_each_target_has_its_own_default_for_seeds():
    """To the benchmarks, SEEDS is a directory whose databases later runs reuse."""
    assert "RELAY_CHAOS_SEEDS=50 " in dry_run(ROOT, "chaos")
    assert "RELAY_CHAOS_SEEDS=3 " in dry_run(ROOT, "chaos", "SEEDS=3")
    assert "--seeds" not in dry_run(ROOT, "bench")
    assert "--seeds 'kept'" in dry_run(ROOT, "bench", "SEEDS=kept")
