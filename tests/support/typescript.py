"""Run Node.js programs that use the TypeScript client."""

import os
import shutil
import subprocess
from pathlib import Path

from tests.support.releases import ROOT
from tests.support.tools import downloaded, node


def run(directory, *command, code=0, **variables):
    """Return a command's output. Its caches and temporary files stay in `directory`."""
    path = f"{Path(node()).parent}{os.pathsep}{os.environ['PATH']}"
    environment = {"PATH": path, "HOME": str(directory), "TMPDIR": str(directory), **variables}
    result = subprocess.run(
        command, cwd=directory, env=environment, capture_output=True, text=True, timeout=300, check=False
    )
    assert result.returncode == code, result.stdout + result.stderr
    return result.stdout + result.stderr if code else result.stdout


def modules():
    return downloaded("typescript") / "node_modules"


def tsc(directory, *arguments):
    options = ("--strict", "--target", "es2022", "--skipDefaultLibCheck")
    run(directory, node(), modules() / "typescript/bin/tsc", *options, *arguments)


def new_application(tmp_path_factory):
    """Return a new project that has the built client, the tutorial's packages and the database drivers."""
    directory = tmp_path_factory.mktemp("application")
    installed = directory / "node_modules"
    installed.mkdir()  # Vitest writes its cache here, so this is not a link to the shared directory.
    for package in (downloaded("typescript-application") / "node_modules").iterdir():
        (installed / package.name).symlink_to(package)
    (installed / "relay-webhooks-client").symlink_to(build_client(ROOT, tmp_path_factory.mktemp("client")))
    (directory / "package.json").write_text('{"type": "module"}')
    return directory


def build_client(root, source):
    """Copy the client of the checkout `root` to the directory `source`, and build it there."""
    ignore = shutil.ignore_patterns("node_modules", "dist")
    shutil.copytree(root / "clients/typescript", source, ignore=ignore, dirs_exist_ok=True)
    (source / "node_modules").symlink_to(modules())
    # test_typescript.py checks the types and the real package, whose build takes several times as long.
    run(source, node(), modules() / "typescript-7/bin/tsc", "--noCheck")
    return source
