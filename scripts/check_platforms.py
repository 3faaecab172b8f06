"""Check that every dependency has a wheel on each platform that `docs/reference/limits.md` supports.

Run it with `make check-platforms`. It needs a package registry.
"""

import subprocess
import sys
import tempfile
import tomllib
from pathlib import Path

ROOT = Path(__file__).parents[1]
PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
PYTHONS = [each.split()[-1] for each in PROJECT["classifiers"] if ":: Python :: 3." in each]
LOCKED = ["--no-deps", f"--requirement={ROOT / 'requirements.lock'}"]
# pip evaluates markers for this machine, not for the target.
INTEL_MAC = [each for each in PROJECT["dependencies"] if not each.startswith("quickjs-ng")]


def glibc_2_28(machine: str) -> list[str]:
    """List the tags that glibc 2.28 can use. pip infers older tags only for macOS and manylinux2014."""
    return [*(f"manylinux_2_{minor}_{machine}" for minor in range(28, 16, -1)), f"manylinux2014_{machine}"]


PLATFORMS = [
    (glibc_2_28("x86_64"), LOCKED),
    (glibc_2_28("aarch64"), LOCKED),
    (["macosx_11_0_arm64"], LOCKED),
    (["macosx_11_0_x86_64"], INTEL_MAC),  # The locked cryptography has no wheel for it.
]


def main() -> int:
    failed = False
    with tempfile.TemporaryDirectory() as directory:
        pip = [sys.executable, "-m", "pip", "download", "--quiet", "--only-binary=:all:", f"--dest={directory}"]
        for tags, requirements in PLATFORMS:
            for python in PYTHONS:
                target = [f"--python-version={python}", *(f"--platform={tag}" for tag in tags)]
                status = subprocess.run([*pip, *target, *requirements], check=False, timeout=600).returncode
                print(f"{tags[0]}, Python {python}: {'FAILED' if status else 'ok'}", flush=True)
                failed |= status != 0
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
