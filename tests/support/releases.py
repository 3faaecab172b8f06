"""Run the code of a released version, taken from the Git history. It uses the current environment's libraries."""

import io
import json
import subprocess
import sys
import zipfile
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from relay import __version__

ROOT = Path(__file__).parents[2]
TIMEOUT_SECONDS = 60.0


@dataclass(frozen=True)
class Release:
    version: str
    commit: str
    schema: int
    statements_module: str = "relay.store.db.statements"


RELEASES = [
    Release("0.1.0", "83c9d4bc3236f402352da65f1bf0030f49034f5f", 41, "relay.store.statements"),
    Release("0.2.0", "aa509fb9ec4179e84a8f86dc6787db81eb896af3", 66),
    Release("0.3.0", "488bdde25fe2b330e75b6f60adc219c8cdefe450", 113),
    Release("0.4.0", "83731a0be97ae980febe3acb26f8904b12e35cfd", 131),
    Release("0.5.0", "d13f2124fbf78c83b5b4c2939eba0000563b8d89", 182),
    Release("0.6.0", "2db48c1e89216824627d01b4ea7562e725e1a3b3", 194),
    Release("0.7.0", "8bf624ac7bf34b3363b1e83251e3967bf7d248e5", 203),
    Release("0.8.0", "a2067016600e8d7c666e2061b87723aa7d68cd0f", 211),
    Release("0.9.0", "544bb0ebf44e0799d7cc2e389eb90ecbc1e85b4f", 214),
    Release("0.10.0", "e5dfc6d79866d1ed4d9fbc7635a5f2a4037bc98a", 220),
    Release("0.11.0", "93cff041e422a80ad2722a142d719a4909d1477e", 227),
    Release("0.12.0", "daf35b14a7974faaa65517fa7ef0fbc0b4a37b01", 248),
    Release("0.13.0", "5d2aa72b8f3d4d3f57aa31dd9a744807c9526936", 268),
    Release("0.14.0", "b664d9f282c3e84c4df847e083497208da152e34", 281),
]
PREVIOUS = RELEASES[-1]
# The last release whose tutorial built a server step by step.
HAND_BUILT = next(release for release in RELEASES if release.version == "0.7.0")
THIS_RELEASE = __version__.partition(".dev")[0]
IS_IN_DEVELOPMENT = __version__ != THIS_RELEASE


class ReleasedCode:
    """A release's source, unpacked into a directory."""

    def __init__(self, release, directory, path="src"):
        self.release = release
        self._source = str(directory / path)
        command = ["git", "archive", "--format=zip", "-0", release.commit, path]
        archive = subprocess.run(command, cwd=ROOT, capture_output=True, timeout=TIMEOUT_SECONDS, check=False)
        if archive.returncode:
            pytest.skip(f"missing tool: the Git history of {release.version}; run `git fetch --unshallow`")
        zipfile.ZipFile(io.BytesIO(archive.stdout)).extractall(directory)

    @contextmanager
    def running_in(self, installation):
        """Make the commands and services that the block starts run this release."""
        installation.environment["PYTHONPATH"] = self._source
        try:
            yield
        finally:
            del installation.environment["PYTHONPATH"]

    def load(self, script):
        """Run a script's imports and definitions with this release."""
        command = [sys.executable, "-c", f"import runpy; runpy.run_path({str(script)!r})"]
        subprocess.run(command, env={"PYTHONPATH": self._source}, timeout=TIMEOUT_SECONDS, check=True)

    def statements(self):
        """Return the text of the release's SQL statements, by name."""
        program = (
            f"import json; from {self.release.statements_module} import load;"
            "print(json.dumps({name: each.text for name, each in load().items()}))"
        )
        command, environment = [sys.executable, "-c", program], {"PYTHONPATH": self._source}
        return json.loads(subprocess.check_output(command, env=environment, timeout=TIMEOUT_SECONDS))
