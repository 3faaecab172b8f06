"""Move a tenant between two databases with the commands from `docs/operations/scaling.md`.

The commands run as documented, in a shell without `pipefail`. Their exit status is therefore unreliable, and these
functions return their output instead.
"""

from __future__ import annotations

import os
import subprocess

from relay.tools.embedded.programs import environment, find_programs
from tests.docs.tree import ROOT
from tests.support.pages import block

TENANT = "acct_acme"
"""The tenant that the documentation moves."""
COPIED = f"{TENANT} was copied\n"
LIMIT_SECONDS = 60.0

_PAGE = "docs/operations/scaling.md"
_COPY, _LEAVE = 'psql "$FROM" --no-psqlrc -qAt', 'psql "$FROM" --no-psqlrc -q1'


def copy_tenant(source: str, to: str) -> str:
    """Copy the tenant to another database, and return the output."""
    return _said(block(_PAGE, _COPY).text, FROM=source, TO=to)


def leave_tenant(source: str) -> str:
    """Retire the tenant in its old database, and return the output, which is empty on success."""
    return _said(block(_PAGE, _LEAVE).text, FROM=source)


def script_that_copies(source: str) -> str:
    """Run the first half of the copy pipeline, and return the script that it generates."""
    return _said(_halves()[0], FROM=source)


def run_script(to: str, script: str, *words: str) -> str:
    """Run the second half of the copy pipeline with this script and extra arguments, and return the output."""
    return _said(" ".join((_halves()[1], *words)), script, TO=to)


def _halves() -> tuple[str, str]:
    first, second = block(_PAGE, _COPY).text.split(" | ")
    return first, second


def _said(command: str, given: str = "", **names: str) -> str:
    done = subprocess.run(
        ["sh", "-c", command],
        cwd=ROOT,
        env=environment(PATH=f"{find_programs().folder}{os.pathsep}{os.defpath}", **names),
        input=given,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=LIMIT_SECONDS,
        check=False,
    )
    return done.stdout
