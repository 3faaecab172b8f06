"""Build a release's files, and run their registries' offline checks. `make dist` runs this.

Each package is built from a copy of its sources, so that no leftover of an earlier build can end up in it. The output
directory, `dist`, is replaced only after every build and check has succeeded.
"""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from relay import __version__
from scripts.install_test_tools import ROOT, TOOLS
from scripts.package_links import link_packages
from scripts.package_managers import STEP_SECONDS

SOURCES = (
    "src",
    "ops",
    "docs/operations.md",
    "clients",
    "pyproject.toml",
    "setup.py",
    "MANIFEST.in",
    "README.md",
    "LICENSE",
)
DIST = ROOT / "dist"
LEFTOVERS = shutil.ignore_patterns("__pycache__", "*.egg-info", ".*_cache", ".venv", "build", "dist", "node_modules")


def run(*command: str | Path, cwd: Path) -> None:
    """Run a build step, and show its output only if it fails."""
    result = subprocess.run(
        command,
        cwd=cwd,
        env=os.environ | {"NODE_DISABLE_COMPILE_CACHE": "1"},
        capture_output=True,
        text=True,
        timeout=STEP_SECONDS,
        check=False,
    )
    if result.returncode != 0:
        sys.exit(f"{result.stdout}{result.stderr}A build step failed: {' '.join(map(str, command))}")


def copy_sources(names: Sequence[str], target: Path) -> None:
    for name in names:
        if (ROOT / name).is_dir():
            shutil.copytree(ROOT / name, target / name, ignore=LEFTOVERS)
        else:
            (target / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, target / name)


def build_python(source: Path, output: Path) -> None:
    for step in ("build_sdist", "build_wheel"):
        code = f"import sys; from setuptools import build_meta; build_meta.{step}(sys.argv[1])"
        run(sys.executable, "-c", code, output, cwd=source)


def build_all(scratch: Path, output: Path, helm: str, site: Path, repository: str | None) -> None:
    sources = scratch / "sources"
    clients = sources / "clients"
    copy_sources(SOURCES, sources)
    if repository:
        link_packages(sources, repository, f"v{__version__}")
    run(helm, "package", "ops/helm/relay", "--destination", output, cwd=sources)
    build_python(sources, output)
    build_python(clients / "python", output)
    (clients / "typescript/node_modules").symlink_to(TOOLS / "typescript/node_modules")
    run("npm", "--offline", "pack", "--pack-destination", output, cwd=clients / "typescript")
    manual = f"relay-manual-{__version__}"
    shutil.copytree(site, scratch / manual)
    shutil.make_archive(str(output / manual), "gztar", scratch, manual)


def check_packages(output: Path, twine: Path) -> None:
    run(twine, "check", "--strict", *output.glob("relay_webhooks*"), cwd=output)
    (package,) = output.glob("relay-webhooks-client-*.tgz")
    # npm rejects a development version without a tag.
    run("npm", "--offline", "publish", "--dry-run", "--tag=check", package, cwd=output)


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m scripts.build_dist")
    parser.add_argument("--helm", required=True, help="the Helm program")
    parser.add_argument("--site", required=True, type=Path, help="the output of `make docs`")
    parser.add_argument("--twine", required=True, type=Path, help="the path of Twine")
    parser.add_argument("--repository", metavar="OWNER/NAME", help="the GitHub repository that the packages link to")
    arguments = parser.parse_args()
    helm = shutil.which(arguments.helm)
    if helm is None:
        sys.exit(f"Cannot find {arguments.helm}. Install Helm, and run `make dist HELM=helm`.")
    with tempfile.TemporaryDirectory() as scratch:
        output = Path(scratch, "output")
        output.mkdir()
        build_all(Path(scratch), output, str(Path(helm).absolute()), arguments.site, arguments.repository)
        check_packages(output, arguments.twine.absolute())
        if DIST.exists():
            shutil.rmtree(DIST)
        shutil.copytree(output, DIST)
    print(*sorted(DIST.iterdir()), sep="\n")


if __name__ == "__main__":
    main()
