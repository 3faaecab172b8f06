"""Read the Compose file and the Dockerfile without a container engine.

Docker Compose itself parses the Compose file. The Dockerfile parser here supports only the instructions that Relay's
Dockerfile uses, and rejects any other.
"""

import json
import os
import re
import shlex
import subprocess
import sysconfig
import tempfile
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from tests.docs.tree import ROOT

PROGRAMS = Path(sysconfig.get_path("scripts"))
COMPOSE = (PROGRAMS / "docker-compose", "--env-file", os.devnull)  # Ignore the developer's .env file.
HADOLINT = PROGRAMS / "hadolint"
TIMEOUT_SECONDS = 30.0


def run_tool(*command: str | Path, directory: Path = ROOT, **environment: str) -> subprocess.CompletedProcess[str]:
    """Run a read-only command."""
    return subprocess.run(
        command,
        cwd=directory,
        env={"PATH": os.defpath, "HOME": tempfile.gettempdir(), "SETTINGS_FILE": os.devnull, **environment},
        capture_output=True,
        text=True,
        timeout=TIMEOUT_SECONDS,
        check=False,
    )


def compose(**environment: str) -> dict[str, Any]:
    """Return the Compose configuration, resolved with these variables. Raise `AssertionError` if it is invalid."""
    result = run_tool(*COMPOSE, "config", "--format", "json", **environment)
    assert (result.returncode, result.stderr) == (0, "")
    document: dict[str, Any] = json.loads(result.stdout)
    return document


@dataclass(frozen=True, slots=True)
class BuildStage:
    """A Dockerfile stage, including the settings that it inherits. `steps` are not inherited."""

    environment: Mapping[str, str] = field(default_factory=dict)
    labels: Mapping[str, str] = field(default_factory=dict)
    entrypoint: tuple[str, ...] = ()
    command: tuple[str, ...] = ()
    health: tuple[str, ...] = ()
    user: str = "root"
    steps: tuple[tuple[str, str], ...] = ()


def dockerfile() -> dict[str, BuildStage]:
    """Return the Dockerfile's stages by name."""
    stages: dict[str, BuildStage] = {}
    name = ""
    text = re.sub(r"^#.*\n", "", (ROOT / "Dockerfile").read_text(), flags=re.MULTILINE).replace("\\\n", " ")
    for line in filter(None, map(str.strip, text.splitlines())):
        instruction, _, rest = line.partition(" ")
        if instruction == "FROM":
            base, _, name = rest.partition(" AS ")
            stages[name] = replace(stages.get(base, BuildStage()), steps=())
        elif instruction != "ARG":
            stages[name] = _apply_instruction(stages[name], instruction, rest.strip())
    return stages


def _apply_instruction(stage: BuildStage, instruction: str, rest: str) -> BuildStage:
    match instruction:
        case "ENV":
            pairs = dict(word.split("=", 1) for word in shlex.split(rest))
            return replace(stage, environment={**stage.environment, **pairs})
        case "LABEL":
            pairs = dict(word.split("=", 1) for word in shlex.split(rest))
            return replace(stage, labels={**stage.labels, **pairs})
        case "ENTRYPOINT":
            return replace(stage, entrypoint=tuple(json.loads(rest)))
        case "CMD":
            return replace(stage, command=tuple(json.loads(rest)))
        case "HEALTHCHECK":
            return replace(stage, health=tuple(json.loads(rest.partition(" CMD ")[2])))
        case "USER":
            return replace(stage, user=rest)
        case "RUN" | "COPY" | "WORKDIR":
            return replace(stage, steps=(*stage.steps, (instruction, rest)))
        case "EXPOSE":
            return stage
        case _:
            raise AssertionError(f"unsupported Dockerfile instruction: {instruction}")
