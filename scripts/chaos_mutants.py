"""Plant each bug of tests/system/chaos/mutants in a copy of Relay, and report whether the combination test finds it.

A mutant is a description, followed by a unified diff. A hunk applies wherever its old lines occur exactly once, so line
numbers do not matter. A mutant counts as found only if a check fails. Any other failure is an error.
"""

import argparse
import os
import re
import shutil
import subprocess
import sys
import sysconfig
import tempfile
import venv
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
MUTANTS = ROOT / "tests/system/chaos/mutants"
LOGS = ROOT / "build/chaos-mutants"

_NOT_COPIED = shutil.ignore_patterns(".git", ".venv*", ".tools", ".*_cache", "build", "node_modules")
_TEST = "tests/system/chaos/test_combinations.py"
_VIOLATION = re.compile(r"^E +\S*Violation: The check (\w+) failed", re.MULTILINE)


class PatchError(Exception):
    """A mutant no longer fits the source."""


def apply_patch(patch: str, root: Path) -> dict[Path, str]:
    """Return the new text of each file that the patch changes. Nothing is written."""
    changed: dict[Path, str] = {}
    for section in re.split(r"^--- a/.*\n\+\+\+ b/", patch, flags=re.MULTILINE)[1:]:
        name, _, hunks = section.partition("\n")
        if not (root / name).is_file():
            raise PatchError(f"{name} does not exist")
        original = text = "\n" + (root / name).read_text()
        for hunk in re.split(r"^@@.*\n", hunks, flags=re.MULTILINE)[1:]:
            old, new = _side(hunk, "-"), _side(hunk, "+")
            if (count := text.count(old)) != 1:
                raise PatchError(f"{name} must contain these lines once, not {count} times:{old}")
            text = text.replace(old, new)
        if text != original:
            changed[root / name] = text[1:]
    if not changed:
        raise PatchError("the patch changes nothing")
    return changed


def _side(hunk: str, sign: str) -> str:
    """Return a hunk's old or new lines, between line breaks."""
    return "\n" + "".join(f"{line[1:]}\n" for line in hunk.splitlines() if line[:1] in (sign, " ", ""))


def read_verdict(status: int, output: str) -> str | None:
    """Return the check that failed in a run of the test, or None if it passed. Raise `ValueError` otherwise."""
    if status == 0:
        return None
    if violation := _VIOLATION.search(output):
        return violation[1]
    raise ValueError("the test failed, but no check did")


def _copy_project(copy: Path) -> Path:
    """Copy the project, and return the Python of an environment that runs the copy with the installed packages."""
    shutil.copytree(ROOT, copy, symlinks=True, ignore=_NOT_COPIED, dirs_exist_ok=True)
    (copy / ".tools").symlink_to(ROOT / ".tools")
    environment = copy / ".venv"
    venv.create(environment, symlinks=True)
    packages = Path(sysconfig.get_path("purelib", vars={"base": str(environment)}))
    (packages / "mutant.pth").write_text(f"{copy / 'src'}\n{sysconfig.get_path('purelib')}\n")
    python, command = environment / "bin/python", environment / "bin/relay"
    command.write_text(f"#!{python}\nimport sys\nfrom relay.cli.main import main\nsys.exit(main())\n")
    command.chmod(0o755)
    return python


def _hunt(mutant: Path, seeds: range) -> tuple[bool, str]:
    """Run one seed after another until a check fails. Return whether one did, and the report."""
    with tempfile.TemporaryDirectory(prefix="relay-mutant-") as directory:
        copy = Path(directory)
        python = _copy_project(copy)
        try:
            changed = apply_patch(mutant.read_text(), copy)
        except PatchError as error:
            return False, f"DOES NOT APPLY: {error}"
        for path, text in changed.items():
            path.write_text(text)
        log = LOGS / f"{mutant.stem}.log"
        for seed in seeds:
            command = [str(python), "-m", "pytest", "-q", "--tb", "short", _TEST]
            with log.open("w") as output:
                environment = os.environ | {"RELAY_CHAOS_SEED": str(seed)}
                result = subprocess.run(command, cwd=copy, env=environment, stdout=output, stderr=output, check=False)
            try:
                if check := read_verdict(result.returncode, log.read_text()):
                    return True, f"found at seed {seed} by {check}"
            except ValueError as error:
                return False, f"ERROR at seed {seed}: {error}; see {log.relative_to(ROOT)}"
    return False, f"MISSED by {len(seeds)} seeds"


def main() -> int:
    mutants = {path.stem: path for path in sorted(MUTANTS.glob("*.patch"))}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", help="the mutants to plant (default: all)")
    parser.add_argument("--seeds", type=int, default=10, help="the number of seeds after which a mutant is missed")
    parser.add_argument("--first-seed", type=int, default=1, help="the seed to start with")
    arguments = parser.parse_args()
    if unknown := sorted(set(arguments.names) - mutants.keys()):
        parser.error(f"Unknown mutant {unknown[0]!r}. Choose from: {', '.join(mutants)}")
    LOGS.mkdir(parents=True, exist_ok=True)
    names, found = arguments.names or list(mutants), 0
    seeds = range(arguments.first_seed, arguments.first_seed + arguments.seeds)
    for name in names:
        is_found, report = _hunt(mutants[name], seeds)
        found += is_found
        print(f"{name:<{max(map(len, names))}}  {report}", flush=True)
    print(f"Found {found} of {len(names)} planted bugs.")
    return 0 if found == len(names) else 1


if __name__ == "__main__":
    sys.exit(main())
