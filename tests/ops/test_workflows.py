"""The GitHub workflows agree with the Makefile, and pin the actions that they use."""

import re
import subprocess

import yaml

from tests.docs.tree import ROOT
from tests.support.tools import find_program

MAKEFILE = (ROOT / "Makefile").read_text()
WORKFLOWS = {path.stem: yaml.safe_load(path.read_text()) for path in (ROOT / ".github/workflows").glob("*.yml")}
STEPS = [step for workflow in WORKFLOWS.values() for job in workflow["jobs"].values() for step in job["steps"]]


def make_targets(steps):
    return [target for step in steps for target in re.findall(r"^make ([\w-]+)", step.get("run", ""), re.MULTILINE)]


def test_workflows_call_existing_targets():
    assert set(make_targets(STEPS)) <= set(re.findall(r"^\.PHONY: (.+)$", MAKEFILE, re.MULTILINE))


def test_ci_workflow_runs_the_same_targets_as_the_ci_script():
    expected = re.findall(r"^make .* (\S+)$", (ROOT / ".ci/run").read_text(), re.MULTILINE)

    assert make_targets(WORKFLOWS["ci"]["jobs"]["test"]["steps"]) == expected


def test_workflows_run_every_slow_part():
    parts = re.search(r"^SLOW_PARTS := (.+)$", MAKEFILE, re.MULTILINE)[1].split()
    parts.remove("containers")  # The Compose workflow runs these tests, with the real images.
    parts.remove("server")  # It shares a job with the cluster's tests.
    jobs = WORKFLOWS["slow"]["jobs"]
    server_commands = {step.get("run") for step in jobs["servers"]["steps"]}

    assert make_targets(WORKFLOWS["compose"]["jobs"]["compose"]["steps"]) == ["test-compose"]
    assert jobs["slow"]["strategy"]["matrix"]["part"] == parts
    assert server_commands >= {"make test-slow PART=server", "make test-ha"}


def test_a_release_waits_for_every_recorded_database_to_open():
    jobs = WORKFLOWS["release"]["jobs"]
    commands = {step.get("run") for name in jobs["release"]["needs"] for step in jobs[name]["steps"]}

    assert "make test-slow PART=released" in commands


def test_install_script_passes_shellcheck():
    program = find_program("shellcheck")
    command = [program.path, ROOT / ".github/test-install.sh"]

    result = subprocess.run(command, env=program.environment, capture_output=True, timeout=120, check=False)

    assert result.returncode == 0, result.stdout.decode()


def test_actions_are_pinned_to_commits():
    actions = {step["uses"] for step in STEPS if "uses" in step}

    assert {each for each in actions if not re.fullmatch(r"\./.+|.+@[0-9a-f]{40}", each)} == set()
