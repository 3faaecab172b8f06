"""Run the Dockerfile's builder steps in a local directory, and check the result.

This also covers `pip install .`: the wheel in its own environment, with the locked dependencies.
"""

from __future__ import annotations

import asyncio
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path

import pytest

from relay import __version__
from relay.store.encryption.vault import new_key
from tests.docs.tree import ROOT, SOURCE, project_files
from tests.support.containers import BuildStage, dockerfile
from tests.support.database import Server
from tests.support.tools import downloaded

pytestmark = pytest.mark.slow

STEP_SECONDS = 600.0
COMMAND_SECONDS = 60.0


def _run(*args: str | Path, environment: Mapping[str, str], directory: Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        args, env=environment, cwd=directory, capture_output=True, text=True, timeout=STEP_SECONDS, check=False
    )


def _copy(args: list[str], directory: Path, output: Path) -> None:
    """Emulate `COPY`, and assert that .dockerignore allows each source."""
    *sources, target = args
    allowed = (ROOT / ".dockerignore").read_text().split()
    for source in sources:
        assert any(f"!{parent}" in allowed for parent in (source, *map(str, Path(source).parents)))
        destination = output if target.startswith("/") else directory / target
        if (ROOT / source).is_dir():
            shutil.copytree(
                ROOT / source, destination, symlinks=True, ignore=shutil.ignore_patterns("__pycache__", "*.egg-info")
            )
        else:
            if target.endswith("/"):
                destination.mkdir(exist_ok=True)
            shutil.copy(ROOT / source, destination)


def _build(stage: BuildStage, directory: Path) -> Path:
    """Run the builder's steps, and return the directory that stands in for /opt/relay."""
    output, source, system = directory / "made", directory / "src", directory / "system"
    wheels = downloaded("wheels")
    source.mkdir()
    subprocess.run([sys.executable, "-m", "venv", system], check=True, timeout=STEP_SECONDS)
    environment = {**os.environ, **stage.environment, "PATH": f"{system / 'bin'}:{os.environ['PATH']}"}
    environment |= {"PIP_NO_INDEX": "1", "PIP_FIND_LINKS": str(wheels)}
    for instruction, args in stage.steps:
        if instruction == "COPY":
            _copy(shlex.split(args), source, output)
        elif instruction == "RUN":
            step = args.replace("/opt/relay", str(output))
            result = _run("sh", "-euc", step, environment=environment, directory=source)
            assert result.returncode == 0, f"{step}\n{result.stderr}"
    return output


@pytest.fixture(scope="module")
def built(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The directory that the runtime images copy from the builder."""
    return _build(dockerfile()["builder"], tmp_path_factory.mktemp("image"))


def test_installed_command_prints_its_version(built: Path, tmp_path: Path) -> None:
    result = _run(built / "bin" / "relay", "--version", environment={"PATH": os.defpath}, directory=tmp_path)
    assert (result.returncode, __version__ in result.stdout) == (0, True), result.stderr


def test_installed_command_prints_the_outbox_schema(built: Path, tmp_path: Path) -> None:
    result = _run(built / "bin" / "relay", "outbox", "schema", environment={}, directory=tmp_path)
    assert (result.returncode, "relay_enqueue" in result.stdout) == (0, True), result.stderr


def test_all_package_files_are_installed(built: Path) -> None:
    (installed,) = built.glob("lib/python3*/site-packages/relay")
    files = {path.relative_to(SOURCE) for path in project_files() if path.is_relative_to(SOURCE)}
    assert {str(file) for file in files if not (installed / file).is_file()} == set()


def test_only_runtime_dependencies_are_installed(built: Path, tmp_path: Path) -> None:
    names = "import importlib.metadata as m; print(*sorted(d.name.lower() for d in m.distributions()))"
    result = _run(built / "bin" / "python", "-I", "-c", names, environment={}, directory=tmp_path)
    locked = re.findall(r"^([\w.-]+)==", (ROOT / "requirements.lock").read_text(), re.MULTILINE)
    normalized = {re.sub(r"[-_.]+", "-", name) for name in result.stdout.split()}
    assert normalized == {"relay-webhooks", *(re.sub(r"[-_.]+", "-", name.lower()) for name in locked)}


def test_installed_relay_migrates_a_database(built: Path, database_server: Server, tmp_path: Path) -> None:
    name = f"relay_image_{os.getpid()}"
    asyncio.run(database_server.run(f"create database {name}"))
    try:
        environment = {"DATABASE_URL": database_server.dsn(name), "RELAY_SECRET_KEYS": new_key().expose()}
        result = _run(built / "bin" / "relay", "migrate", environment=environment, directory=tmp_path)
        assert result.returncode == 0, result.stderr
        again = _run(built / "bin" / "relay", "migrate", "--json", environment=environment, directory=tmp_path)
        assert json.loads(again.stdout) == {"applied": []}
    finally:
        asyncio.run(database_server.drop(name))


def test_health_check_fails_without_a_server(built: Path, tmp_path: Path) -> None:
    python, program = built / "bin" / "python", built / "healthy.py"
    result = _run(python, "-I", program, "1", "/healthz", environment={}, directory=tmp_path)
    assert (result.returncode, "refused" in result.stdout.lower()) == (1, True)
