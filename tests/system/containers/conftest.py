"""Builds take most of the time, so the tests share one engine, and all but the upgrades share one clone."""

import pytest

from tests.system.containers.clones import Clone
from tests.system.containers.engine import USES_OWN_ENGINE, build_stand_ins, own_engine, private_engine


@pytest.fixture(scope="session")
def engine(tmp_path_factory):
    with own_engine() if USES_OWN_ENGINE else private_engine(tmp_path_factory.mktemp("engine")) as started:
        if not USES_OWN_ENGINE:
            build_stand_ins(started)
        yield started


@pytest.fixture(scope="session")
def awkward_clone(tmp_path_factory):
    """A clone made under `umask 027`, with CRLF in every text file, like a Windows clone without .gitattributes."""
    clone = Clone(tmp_path_factory.mktemp("clone"), umask=0o027)
    (clone.directory / ".git/info").mkdir(exist_ok=True)
    (clone.directory / ".git/info/attributes").write_text("* text=auto eol=crlf\n")
    clone.check_out(clone.current)
    sample = clone.directory / "ops/docker/healthy.py"
    assert (b"\r\n" in sample.read_bytes(), sample.stat().st_mode & 0o777) == (True, 0o640)
    return clone
