"""The alert rules, runbooks, dashboard, deployment files and shard scripts that ship with Relay.

A checkout keeps them in the top-level `ops`, except for the runbooks, which are a page of the manual. `setup.py` runs
this module to copy them into a wheel, so it can import only the standard library.
"""

import re
from pathlib import Path

PACKAGED = Path(__file__).with_name("files")
_CHECKOUT = (Path(__file__).parent / "../../../../ops").resolve()
_RULES = Path("prometheus/rules")
_RUNBOOKS = Path("docs", "operations.md")
_CHART = Path("helm/relay")
_PATTERNS = (
    f"{_RULES}/*.yml",
    "grafana/dashboards/*.json",
    "systemd/*.service",
    "systemd/*.timer",
    "caddy/Caddyfile",
    "haproxy/haproxy.cfg",
    "shards/*.sql",
    "kubernetes/*.yaml",
    f"{_CHART}/*.yaml",
    f"{_CHART}/*.json",
    f"{_CHART}/templates/*",
)


class FilesDiffer(Exception):
    """Some of the files to write already exist with other contents."""

    def __init__(self, paths: list[Path]) -> None:
        super().__init__(", ".join(map(str, paths)))


class FilesMissing(Exception):
    """This copy of Relay lacks some of the files."""


def _find(root: Path, pattern: str) -> list[Path]:
    if not (sources := sorted(root.glob(pattern))):
        raise FilesMissing(f"No file matches {root / pattern}. Install Relay from a complete copy of its source.")
    return sources


def _read_runbooks() -> bytes:
    """Return the runbooks without the manual's comments, and with its links to other pages as plain text."""
    page = (PACKAGED if PACKAGED.is_dir() else _CHECKOUT.parent) / _RUNBOOKS
    source = _find(page.parent, page.name)[0]
    text = re.sub(rb"(?m)^<!--.*-->\n", b"", source.read_bytes())
    # `[backups](guides/backups.md#restore)` becomes `backups`.
    return re.sub(rb"\[([^][]+)\]\([\w/.-]+\.md(?:#[\w-]+)?\)", rb"\1", text)


def _read_ops_files() -> dict[Path, bytes]:
    root = PACKAGED if PACKAGED.is_dir() else _CHECKOUT
    files = {}
    for pattern in _PATTERNS:
        for source in _find(root, pattern):
            files[source.relative_to(root)] = source.read_bytes()
    files[_RUNBOOKS] = _read_runbooks()
    # In a checkout, the chart has a symbolic link to the rules. Not every archive keeps it.
    rule_files = [path for path in files if path.parent == _RULES]
    for path in rule_files:
        files[_CHART / "rules" / path.name] = files[path]
    return files


def write_ops_files(directory: Path, *, overwrite: bool) -> list[Path]:
    """Write the files under `directory` and return their paths. May raise `FilesMissing` or `OSError`.

    Unless `overwrite` is set, raise `FilesDiffer` and write nothing if that would replace a different file.
    """
    files = {directory / name: content for name, content in _read_ops_files().items()}
    if not overwrite:
        existing = [path for path in files if path.exists()]
        changed = [path for path in existing if path.read_bytes() != files[path]]
        if changed:
            raise FilesDiffer(changed)
    for path, content in files.items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
    return list(files)
