"""Find the external programs and packages that `make test-tools` downloads into `.tools/`.

A missing tool skips the test, or fails it with `CI=true`.
"""

import os
import shutil
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from scripts.install_test_tools import TOOLS


@dataclass(frozen=True)
class Program:
    """An executable and the environment variables that it needs."""

    path: Path
    environment: dict[str, str] = field(default_factory=dict)


def downloaded(kind):
    """Return the directory with one kind of downloaded tools."""
    if not (TOOLS / kind).is_dir():
        pytest.skip(f"missing tool: run `make .tools/{kind}`")
    return TOOLS / kind


def find_program(name, unpacked_path=None, kind="debian"):
    """Return the machine's own program, or else the one unpacked from a Debian package.

    `unpacked_path` is a glob for a program that is not `usr/bin/NAME` or `usr/sbin/NAME` in its package.
    """
    if installed := shutil.which(name) or shutil.which(name, path="/usr/sbin"):
        return Program(Path(installed))
    return unpacked_program(unpacked_path or f"usr/*bin/{name}", kind)


def unpacked_program(pattern, kind="debian"):
    """Return a program from the unpacked Debian packages, with the path to their shared libraries."""
    root = downloaded(kind)
    path = next(root.glob(pattern), None)
    if path is None:
        pytest.skip(f"missing tool: {pattern} is not in {root}")
    libraries = [each for parent in ("usr/lib", "lib") for each in root.glob(f"{parent}/*-linux-gnu*")]
    # Some libraries load others from a subdirectory by an absolute path, which does not exist here.
    libraries += sorted({library.parent for each in libraries for library in each.glob("*/lib*.so*")})
    return Program(path, {"LD_LIBRARY_PATH": os.pathsep.join(map(str, libraries))})


def node():
    """Return the full path of Node.js, because many tests give their programs another PATH."""
    return shutil.which("node") or pytest.skip("missing tool: install Node.js 26 or newer")


def node_modules():
    """Return the directory with the npm packages."""
    return downloaded("npm") / "node_modules"
