"""The recorded releases."""

from pathlib import Path


def parse_version(version):
    return tuple(map(int, version.split(".")))


RELEASES = sorted(Path(__file__).parent.glob("[0-9]*"), key=lambda path: parse_version(path.name), reverse=True)
"""The directory of each release, newest first."""

assert RELEASES, "No release is recorded. See RELEASING.md."
