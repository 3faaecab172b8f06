"""The alert rules, the dashboard and the systemd units that ship with Relay.

In the repository, the directories here are symbolic links into the top-level `ops`. A wheel contains their files.
"""

from __future__ import annotations

from pathlib import Path

_ROOT = Path(__file__).parent
_PATTERNS = ("prometheus/rules/*.yml", "grafana/dashboards/*.json", "systemd/*.service")


class FilesDiffer(Exception):
    """Some of the files to write already exist with other contents."""

    def __init__(self, paths: list[Path]) -> None:
        super().__init__(", ".join(map(str, paths)))


def write_ops_files(directory: Path, *, overwrite: bool) -> list[Path]:
    """Write the files under `directory` and return their paths. May raise `OSError`.

    Unless `overwrite` is set, raise `FilesDiffer` and write nothing if that would replace a different file.
    """
    sources = (source for pattern in _PATTERNS for source in sorted(_ROOT.glob(pattern)))
    files = {directory / source.relative_to(_ROOT): source.read_bytes() for source in sources}
    if not overwrite and (changed := [path for path in files if path.exists() and path.read_bytes() != files[path]]):
        raise FilesDiffer(changed)
    for path, content in files.items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
    return list(files)
