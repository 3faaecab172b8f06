"""The one build step that `pyproject.toml` cannot declare: copying files from `ops/` into the package.

Symbolic links cannot do this, because pip unpacks a link in a zip archive as a text file.
"""

from pathlib import Path
from runpy import run_path

from setuptools import setup
from setuptools.command.build_py import build_py

PACKAGE = Path("relay/admin/ops")


class BuildWithOpsFiles(build_py):
    """A build that includes the files of `relay ops-files`, and fails without them."""

    def run(self) -> None:
        super().run()
        ops = run_path(f"src/{PACKAGE}/__init__.py")
        ops["write_ops_files"](self.build_lib / PACKAGE / ops["PACKAGED"].name, overwrite=True)


setup(cmdclass={"build_py": BuildWithOpsFiles})
