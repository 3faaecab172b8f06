"""Users' scripts and mounts name the files in `ops/`, so a released file keeps its path."""

from tests.support.releases import PREVIOUS, ROOT, ReleasedCode


def test_no_released_file_is_gone(tmp_path):
    ReleasedCode(PREVIOUS, tmp_path, "ops")
    released = [path.relative_to(tmp_path) for path in tmp_path.glob("ops/**/*")]

    assert released
    assert [path for path in released if not (ROOT / path).exists()] == []
