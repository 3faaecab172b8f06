"""Package and install the working tree's current sources in the ways that users do."""

import os
import shutil
import subprocess
import sys
import zipfile

from tests.docs.tree import ROOT
from tests.support.tools import downloaded


def _git(repository, *arguments):
    command = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.com", *arguments]
    subprocess.run(command, cwd=repository, check=True, timeout=120)


def create_repository(path):
    """Commit everything that an installation needs to a new Git repository, and return its path."""
    for name in ("src", "ops", "clients/python/src"):
        shutil.copytree(ROOT / name, path / name, symlinks=True, ignore=shutil.ignore_patterns("__pycache__", "*-info"))
    for name in ("pyproject.toml", "setup.py", "MANIFEST.in", "README.md", "LICENSE", "docs/operations.md"):
        (path / name).parent.mkdir(exist_ok=True)
        shutil.copy(ROOT / name, path / name)
    shutil.copy(ROOT / "requirements.lock", path)
    _git(path, "init", "--quiet")
    _git(path, "add", ".")
    _git(path, "commit", "--quiet", "--no-gpg-sign", "--message=Test")
    return path


def unpack_zip_archive(repository, path):
    """Unpack the repository's zip archive as pip does, which loses symbolic links."""
    _git(repository, "archive", "--output=source.zip", "HEAD")
    with zipfile.ZipFile(repository / "source.zip") as archive:
        archive.extractall(path)
    return path


def run_offline(*command, cwd):
    """Run a command in which pip finds only the downloaded wheels."""
    offline = {"PIP_NO_INDEX": "1", "PIP_FIND_LINKS": str(downloaded("wheels")), "PIP_DISABLE_PIP_VERSION_CHECK": "1"}
    result = subprocess.run(
        command, cwd=cwd, env=os.environ | offline, capture_output=True, text=True, timeout=600, check=False
    )
    assert result.returncode == 0, result.stderr


def install(path, *arguments):
    """Run `pip install` in a new virtual environment, and return the directory of its programs."""
    run_offline(sys.executable, "-m", "venv", "--without-pip", path, cwd=path.parent)
    pip = (sys.executable, "-m", "pip", "--python", path / "bin/python")
    run_offline(*pip, "install", "--no-compile", *arguments, cwd=path.parent)
    return path / "bin"
