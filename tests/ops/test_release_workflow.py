"""Run the release workflow's shell steps. Stand-ins for the publishing programs record their arguments."""

import os
import subprocess

import pytest
import yaml

from tests.docs.tree import ROOT

WORKFLOW = yaml.safe_load((ROOT / ".github/workflows/release.yml").read_text())
JOBS = WORKFLOW["jobs"]
TAG_PUSH = {
    "GITHUB_ACTOR": "owner",
    "GITHUB_EVENT_NAME": "push",
    "GITHUB_OUTPUT": "calls",
    "GITHUB_REF": "refs/tags/v1.9.1",
    "GITHUB_REF_NAME": "v1.9.1",
    "GITHUB_REPOSITORY": "Example/Relay",
    "GITHUB_SERVER_URL": "https://example.com",
    "PUBLISH_FROM": "Example/Relay",
    "REGISTRY": "registry.test",
    "VERSION": "1.9.1",
}
STAND_IN = """#!/bin/sh
call="${0##*/} $*"
case $call in
  "relay --version") echo "relay $VERSION" ;;
  "gh release list"*) printf '%s\\n' $RELEASES ;;
  "gh release view --json tagName"*) echo "$LATEST" ;;
  "gh release view"*) printf '%s\\n' $ASSETS ;;
  "docker login"*) ;;
  "docker buildx imagetools inspect"*) test -n "$HAS_IMAGE" ;;
  "npm view"*) echo "$NPM_VERSIONS" ;;
  *) echo "$call" >> calls ;;
esac
"""
SERVER = ["relay_webhooks-1.9.1-py3-none-any.whl", "relay_webhooks-1.9.1.tar.gz"]
CLIENT = ["relay_webhooks_client-1.9.1-py3-none-any.whl", "relay_webhooks_client-1.9.1.tar.gz"]
FILES = [*SERVER, *CLIENT, "relay-webhooks-client-1.9.1.tgz", "relay-1.9.1.tgz", "relay-manual-1.9.1.tar.gz"]
IMAGE = "registry.test/example/relay"


@pytest.fixture
def run_job(tmp_path):
    """Return a function that runs a job's last shell step, and returns its outputs and its calls that write."""
    for name in ("bin/gh", "bin/docker", "bin/npm", ".venv/bin/relay", ".venv-publish/bin/twine"):
        program = tmp_path / name
        program.parent.mkdir(parents=True, exist_ok=True)
        program.write_text(STAND_IN)
        program.chmod(0o755)
    (tmp_path / "dist").mkdir()
    for name in FILES:
        (tmp_path / "dist" / name).touch()

    def run(job, status=0, **variables):
        scripts = [step["run"] for step in JOBS[job]["steps"] if "run" in step]
        (tmp_path / "calls").write_text("")
        environment = TAG_PUSH | variables | {"PATH": f"{tmp_path}/bin:{os.defpath}"}
        command = ["bash", "--norc", "-eo", "pipefail", "-c", scripts[-1]]
        result = subprocess.run(command, cwd=tmp_path, env=environment, timeout=60, check=False)
        assert result.returncode == status
        return (tmp_path / "calls").read_text().splitlines()

    return run


def test_every_job_that_can_write_waits_for_the_decision():
    assert WORKFLOW["permissions"] == {"contents": "read"}
    assert JOBS["release"]["if"] == "needs.build.outputs.publish == 'true'"
    for name, job in JOBS.items():
        if name != "release" and "permissions" in job:
            assert job["needs"] == "release"
            assert "if" not in job


def test_release_tag_publishes_once_the_owner_turned_it_on(run_job):
    assert run_job("build") == ["publish=true"]


@pytest.mark.parametrize(
    ("variables", "status"),
    [
        pytest.param({"PUBLISH_FROM": ""}, 0, id="by default"),
        pytest.param({"GITHUB_REPOSITORY": "Example/Fork"}, 0, id="fork"),
        pytest.param({"GITHUB_EVENT_NAME": "workflow_dispatch"}, 0, id="manual run on a tag"),
        pytest.param({"VERSION": "1.9.1.dev0", "GITHUB_REF": "refs/tags/v1.9.1.dev0"}, 0, id="development version"),
        pytest.param({"VERSION": "1.9.0"}, 1, id="wrong tag"),
    ],
)
def test_other_runs_publish_nothing(run_job, variables, status):
    assert run_job("build", status, **variables) == []


@pytest.mark.parametrize(("releases", "latest"), [("", "true"), ("v1.9.0", "true"), ("v1.9.0 v1.10.0", "false")])
def test_release_is_a_draft_until_it_has_every_file_and_latest_only_if_highest(run_job, releases, latest):
    create, *uploads, publish = run_job("release", RELEASES=releases)

    assert create.startswith("gh release create v1.9.1 --draft ")
    assert set(uploads) == {f"gh release upload v1.9.1 dist/{name} --clobber" for name in FILES}
    assert publish == f"gh release edit v1.9.1 --draft=false --latest={latest}"


def test_rerun_uploads_only_the_missing_files(run_job):
    upload, _publish = run_job("release", RELEASES="v1.9.1", ASSETS=" ".join(FILES[1:]))

    assert upload == f"gh release upload v1.9.1 dist/{FILES[0]} --clobber"


def test_older_image_has_both_architectures_and_is_not_latest(run_job):
    calls = run_job("image", LATEST="v1.10.0")

    assert calls[-1] == f"docker buildx imagetools create --tag {IMAGE}:1.9.1 {IMAGE}:1.9.1-amd64 {IMAGE}:1.9.1-arm64"


def test_rerun_keeps_the_published_image_and_moves_latest(run_job):
    calls = run_job("image", LATEST="v1.9.1", HAS_IMAGE="yes")

    assert calls == [f"docker buildx imagetools create --tag {IMAGE}:latest {IMAGE}:1.9.1"]


def test_each_python_project_gets_only_its_own_files(run_job):
    for project, files in zip(JOBS["pypi"]["strategy"]["matrix"]["include"], (SERVER, CLIENT), strict=True):
        (upload,) = run_job("pypi", PACKAGE=project["package"])
        assert upload.split(" dist/") == ["twine upload --non-interactive --skip-existing", *files]


@pytest.mark.parametrize(("latest", "channel"), [("v1.9.1", "latest"), ("v1.10.0", "backport")])
def test_npm_gets_only_the_client(run_job, latest, channel):
    calls = run_job("npm", LATEST=latest, NPM_VERSIONS='["1.9.0", "1.9.1-dev.0"]')

    assert calls == [f"npm publish ./dist/relay-webhooks-client-1.9.1.tgz --tag {channel}"]


def test_npm_skips_a_published_version(run_job):
    assert run_job("npm", NPM_VERSIONS='["1.9.0", "1.9.1"]') == []
