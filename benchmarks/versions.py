"""Find or install the versions of Relay to measure."""

import shutil
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).parents[1]
CACHE = ROOT / "build" / "compare"
TIMEOUT_SECONDS = 900.0


@dataclass(frozen=True, slots=True)
class Version:
    """A version of Relay and the interpreter in which it is installed."""

    name: str
    python: str
    single_process: bool = False
    """Whether it runs as `relay up --single-process`, instead of as a gateway and a dispatcher."""


WORKING_TREE = Version("current", sys.executable)


def find_version(reference: str, report: Callable[[str], None]) -> Version:
    """Return the version for a commit, or for the path of a checkout that has a `.venv`. A commit is installed once."""
    python = Path(reference).absolute() / ".venv/bin/python"
    if python.exists():
        return Version(f"{Path(reference).resolve().name}/", str(python))
    try:
        commit = _run("git", "rev-parse", "--verify", "--end-of-options", f"{reference}^{{commit}}")
    except RuntimeError as error:
        raise RuntimeError(
            f"{reference!r} is neither a commit nor a checkout with a .venv. "
            "If this is a shallow clone, run `git fetch --unshallow`."
        ) from error
    checkout = CACHE / commit
    if not (checkout / ".installed").exists():
        report(f"installing {commit[:7]} into {checkout}, which takes up to a minute")
        _install(commit, checkout)
    return Version(commit[:7], str(checkout / ".venv/bin/python"))


def _install(commit: str, checkout: Path) -> None:
    if checkout.exists():  # An earlier installation was interrupted.
        shutil.rmtree(checkout)
    _run("git", "clone", "--shared", "--no-checkout", ROOT, checkout)
    _run("git", "checkout", "--detach", commit, cwd=checkout)
    # Both versions use the same Python, so that only Relay and its dependencies differ.
    _run(sys.executable, "-m", "venv", checkout / ".venv")
    pip = (checkout / ".venv/bin/python", "-m", "pip", "install", "--no-deps")
    _run(*pip, "--require-hashes", "--requirement", "requirements.lock", cwd=checkout)
    _run(*pip, "--editable", ".", cwd=checkout)
    _run(sys.executable, "-m", "compileall", "-q", "src", cwd=checkout)
    (checkout / ".installed").touch()


def _run(*command: str | Path, cwd: Path = ROOT) -> str:
    try:
        result = subprocess.run(command, cwd=cwd, capture_output=True, text=True, timeout=TIMEOUT_SECONDS, check=False)
    except subprocess.TimeoutExpired as error:
        raise RuntimeError(str(error)) from error
    if result.returncode:
        raise RuntimeError(f"`{' '.join(map(str, command))}` failed:\n{result.stderr}")
    return result.stdout.strip()
