"""Look up time zone offsets for scripts. The data is read on import, because a confined worker cannot open files."""

import os
from datetime import datetime
from functools import lru_cache
from io import BytesIO
from pathlib import Path
from zoneinfo import ZoneInfo

import tzdata  # type: ignore[import-untyped]  # Only its path is used.

_NOT_ZONES = {"__pycache__", "Factory"}
# Node.js accepts these too. Its other aliases mislead: BST is Dhaka, for example.
_ALIASES = {"pst": "america/los_angeles", "cst": "america/chicago", "ist": "asia/kolkata", "jst": "asia/tokyo"}
# Times are clamped to these Unix milliseconds, so that `datetime` can represent them in any zone.
_YEAR_2 = -62_104_060_800_000
_YEAR_9999 = 253_370_764_800_000


def _read_directory(directory: str, prefix: str) -> list[tuple[str, bytes]]:
    zones = []
    for entry in list(os.scandir(directory)):
        if entry.name in _NOT_ZONES or "." in entry.name:
            continue
        name = prefix + entry.name.lower()
        if entry.is_dir():
            zones += _read_directory(entry.path, f"{name}/")
        elif entry.is_file():
            with open(entry.path, "rb", buffering=0) as file:  # noqa: PTH123 - twice as fast, and every worker waits for it
                zones.append((name, file.readall()))
    return zones


_FILES = dict(_read_directory(str(Path(tzdata.__file__).with_name("zoneinfo")), ""))
"""Each zone's file by its lowercase name."""


def utc_offset(name: str, epoch_milliseconds: float) -> int | None:
    """Return a zone's offset in milliseconds, or None if it is unknown."""
    zone = _zone(name.lower())
    seconds = min(max(epoch_milliseconds, _YEAR_2), _YEAR_9999) // 1000
    offset = datetime.fromtimestamp(seconds, zone).utcoffset() if zone else None
    return None if offset is None else int(offset.total_seconds()) * 1000


@lru_cache(maxsize=64)
def _zone(name: str) -> ZoneInfo | None:
    data = _FILES.get(_ALIASES.get(name, name), b"")
    return ZoneInfo.from_file(BytesIO(data)) if data.startswith(b"TZif") else None
