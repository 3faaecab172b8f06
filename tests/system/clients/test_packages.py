"""The Python client installs from a wheel outside the checkout, and works against a running Relay."""

import os
import shutil
import subprocess
import sys

import pytest

from tests.docs.tree import ROOT
from tests.support.doc_blocks import block
from tests.support.installation import add_endpoint
from tests.support.tools import downloaded


@pytest.fixture
def run(running, tmp_path):
    """Return a function that runs a command in the test's directory, and returns its output."""
    environment = {
        "PATH": os.environ["PATH"],
        "HOME": str(tmp_path),
        "TMPDIR": str(tmp_path),
        "RELAY_URL": running.gateway.url,
    }

    def run(*command, cwd=tmp_path):
        result = subprocess.run(
            command, cwd=cwd, env=environment, capture_output=True, text=True, timeout=300, check=False
        )
        assert result.returncode == 0, result.stdout + result.stderr
        return result.stdout

    return run


def copy_client(name, tmp_path):
    ignore = shutil.ignore_patterns("node_modules", "build", "dist", "*.egg-info")
    return shutil.copytree(ROOT / "clients" / name, tmp_path / "source", ignore=ignore)


@pytest.mark.slow
def test_python_wheel(run, running, receiver, tmp_path):
    source, python = copy_client("python", tmp_path), tmp_path / "venv/bin/python"
    run(sys.executable, "-m", "pip", "wheel", "--no-deps", "--no-build-isolation", "--no-index", source)
    shutil.rmtree(source)
    run(sys.executable, "-m", "venv", "--without-pip", "venv")
    install = ("install", "--no-compile", "--no-index", "--find-links", downloaded("wheels"))
    run(sys.executable, "-m", "pip", "--python", python, *install, *tmp_path.glob("*.whl"))
    installed = {path.name for path in tmp_path.glob("venv/lib/*/site-packages/*")}
    assert installed.isdisjoint({"relay", "asyncpg", "psycopg", "pydantic"})
    assert list(tmp_path.glob("venv/lib/*/site-packages/relay_client/py.typed"))
    assert list(tmp_path.glob("venv/lib/*/site-packages/relay_client/django/migrations/0001_initial.py"))

    secret = add_endpoint(running.gateway, receiver.url())["secret"]
    page = "docs/guides/python-client.md"
    assert "rcp_" in run(python, "-c", block(page, "import os").text)
    arrival = receiver.wait_for(1, 60)[0]
    run(python, "-c", f"import relay_client; relay_client.verify({arrival.body!r}, {arrival.headers!r}, {secret!r})")
    assert "relay_outbox" in run(tmp_path / "venv/bin/relay-outbox", "schema")
