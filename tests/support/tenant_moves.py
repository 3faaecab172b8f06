"""Move a tenant between two databases with the commands from `docs/operations/scaling.md`.

The commands run as documented, and must exit with a nonzero status if they print an error.
"""

import os
import subprocess

from relay.embedded.programs import find_programs, program_environment
from tests.docs.tree import ROOT
from tests.support.doc_blocks import block

TENANT = "acct_acme"
"""The tenant that the documentation moves."""
COPIED = f"{TENANT} was copied\n"
RETIRED = f"{TENANT} was retired"
TIMEOUT_SECONDS = 60.0

_PAGE = "docs/operations/scaling.md"
_COPY, _LEAVE = 'psql "$FROM" --no-psqlrc -qAt', 'psql "$FROM" --no-psqlrc -q1'


def copy_tenant(source: str, target: str) -> str:
    """Copy the tenant to another database, and return the output."""
    return _run_shell(block(_PAGE, _COPY).text, FROM=source, TO=target)


def leave_tenant(source: str, target: str | None = None) -> str:
    """Retire the tenant in its old database, and return the output. Without a target, omit `to`."""
    command = block(_PAGE, _LEAVE).text
    return _run_shell(command if target else command.replace('-v to="$TO"', ""), FROM=source, TO=target or "")


def export_script(source: str) -> str:
    """Run the first half of the copy pipeline, and return the script that it generates."""
    return _run_shell(_copy_pipeline()[0], FROM=source)


def run_script(target: str, script: str, *args: str) -> str:
    """Run the second half of the copy pipeline with this script and extra arguments, and return the output."""
    return _run_shell(" ".join((_copy_pipeline()[1], *args)), script, TO=target)


def _copy_pipeline() -> tuple[str, str]:
    first, second = block(_PAGE, _COPY).text.split(" | ")
    return first, second


def _run_shell(command: str, stdin: str = "", **variables: str) -> str:
    result = subprocess.run(
        ["bash", "-c", command],
        cwd=ROOT,
        env=program_environment(PATH=f"{find_programs().directory}{os.pathsep}{os.defpath}", **variables),
        input=stdin,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=TIMEOUT_SECONDS,
        check=False,
    )
    assert result.returncode or "ERROR:" not in result.stdout, result.stdout
    return result.stdout
