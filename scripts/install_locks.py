"""Install lock files with pip, and print brief progress instead of its output. pip's errors are still shown.

Run it as `python -m scripts.install_locks LOCK...` with the environment's Python. It needs only the standard library.
"""

import re
import subprocess
import sys
from pathlib import Path

# The locks are complete, so pip resolves nothing. Python compiles each module on first use, which is much faster than
# compiling every module at install time.
PIP_INSTALL = ("-m", "pip", "--disable-pip-version-check", "install", "--require-hashes", "--no-deps", "--no-compile")
PACKAGES_PER_LINE = 20


def main(locks: list[str]) -> int:
    total = sum(len(re.findall(r"^[\w.-]+==", Path(lock).read_text(), re.MULTILINE)) for lock in locks)
    command = [sys.executable, *PIP_INSTALL, *(f"--requirement={lock}" for lock in locks)]
    count = 0
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, errors="replace") as pip:
        assert pip.stdout is not None
        for line in pip.stdout:
            if line.startswith(("Collecting ", "Processing ", "Requirement already satisfied", "Ignoring ")):
                count += 1
                if count % PACKAGES_PER_LINE == 0:
                    print(f"  fetching package {count} of {total}", flush=True)
            elif line.startswith("Installing collected packages"):
                print("  unpacking", flush=True)
    if pip.returncode:
        print("pip failed. If it could not connect, check your network and PIP_INDEX_URL.", file=sys.stderr)
    return pip.returncode


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
