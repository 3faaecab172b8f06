"""Check the locked Python and npm packages for known vulnerabilities. `make audit` runs this in its own environment.

It fails if a package has an advisory, or if a package could not be checked.
"""

import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).parents[1]
PYTHON_LOCKS = (
    ROOT / "requirements.lock",
    *sorted(ROOT.glob("requirements/*.lock")),
    ROOT / "ops/patroni/requirements.lock",
)
NPM_LOCKS = (ROOT / "clients/typescript/package-lock.json", ROOT / "examples/mcp-events/package-lock.json")
LOCK_SECONDS = 600.0

# pip-audit reports a connection error as a long traceback. Without --strict, it skips packages that it cannot look up.
PIP_AUDIT = (
    sys.executable,
    *("-c", "import runpy, sys; sys.tracebacklimit = 0; runpy.run_module('pip_audit', run_name='__main__')"),
    *("--strict", "--disable-pip", "--require-hashes", "--progress-spinner=off"),
)
# These flags override the user's npm settings. In offline mode, npm would report no vulnerabilities.
NPM_AUDIT = (
    "npm",
    *("audit", "--package-lock-only", "--no-offline", "--include=dev", "--include=optional", "--audit-level=info"),
)


def passes(lock: Path, *command: str) -> bool:
    """Run an audit tool in the lock's directory, and return whether it succeeded."""
    print(f"Auditing {lock.relative_to(ROOT)}", flush=True)
    try:
        return subprocess.run(command, cwd=lock.parent, timeout=LOCK_SECONDS, check=False).returncode == 0
    except subprocess.TimeoutExpired:
        print(f"The audit did not finish in {LOCK_SECONDS:.0f} seconds.", file=sys.stderr)
        return False


def main() -> None:
    python_audits = {lock: (*PIP_AUDIT, f"--requirement={lock.name}") for lock in PYTHON_LOCKS}
    audits = python_audits | dict.fromkeys(NPM_LOCKS, NPM_AUDIT)
    failed = [str(lock.relative_to(ROOT)) for lock, command in audits.items() if not passes(lock, *command)]
    if failed:
        sys.exit(
            f"\nThe audit failed for {', '.join(failed)}.\n"
            "If the output above lists vulnerabilities, upgrade those packages. If it shows an error, the packages "
            "were not checked: run the audit on a machine that can reach the advisory databases."
        )
    print(f"\nNo known vulnerabilities in {len(audits)} lock files.")


if __name__ == "__main__":
    main()
