"""The one build step that `pyproject.toml` cannot declare: copying `ops/` and the Python client into the package.

Symbolic links cannot do this, because pip unpacks a link in a zip archive as a text file.
"""

from pathlib import Path
from runpy import run_path
from tempfile import TemporaryDirectory

from setuptools import setup
from setuptools.command.build_py import build_py

OPS = Path("relay/operations/ops")
CLI = Path("relay/cli")


class BuildWithCopies(build_py):
    """A build that includes the files of `relay admin ops-files` and the Python client, and fails without them."""

    def run(self) -> None:
        super().run()
        ops = run_path(f"src/{OPS}/__init__.py")
        ops["write_ops_files"](self.build_lib / OPS / ops["PACKAGED"].name, overwrite=True)
        client = run_path(f"src/{CLI}/bundled_client.py")
        client["copy_client"](self.build_lib / CLI / client["PACKAGED"].name)


# setuptools packages everything in `build/lib`, including another version's SQL files, so build in a new directory.
with TemporaryDirectory() as directory:
    setup(cmdclass={"build_py": BuildWithCopies}, options={"build": {"build_base": directory}})
