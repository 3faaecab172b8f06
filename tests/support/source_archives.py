"""Package the working tree's current sources in the ways that users get them."""

import shutil
import subprocess
import zipfile

from tests.docs.tree import ROOT


def _git(repository, *arguments):
    command = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.com", *arguments]
    subprocess.run(command, cwd=repository, check=True, timeout=120)


def create_repository(path):
    """Commit everything that a build needs to a new Git repository, and return its path."""
    for name in ("src", "ops"):
        shutil.copytree(ROOT / name, path / name, symlinks=True, ignore=shutil.ignore_patterns("__pycache__", "*-info"))
    for name in ("pyproject.toml", "setup.py", "MANIFEST.in", "README.md", "LICENSE"):
        shutil.copy(ROOT / name, path)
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
