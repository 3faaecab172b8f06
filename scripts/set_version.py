"""Set the version of the server, both clients, the image and the Helm chart. Run it as `make version VERSION=1.2.0`.

It needs only the standard library.
"""

import re
import sys
from pathlib import Path

ROOT = Path(__file__).parents[1]
VERSION = re.compile(r"(?:(?:0|[1-9][0-9]*)\.){2}(?:0|[1-9][0-9]*)(?:\.dev(?:0|[1-9][0-9]*))?")

# Each place is a file and a pattern for the text before the version. npm and Helm spell `1.2.0.dev0` as `1.2.0-dev.0`.
PYTHON_PLACES = (
    ("src/relay/__init__.py", r'^__version__ = "'),
    ("clients/python/pyproject.toml", r'^version = "'),
    ("Dockerfile", r'org\.opencontainers\.image\.version="'),
    ("ops/helm/relay/Chart.yaml", r"^appVersion: "),
)
SEMVER_PLACES = (
    ("clients/typescript/package.json", r'^  "version": "'),
    ("clients/typescript/package-lock.json", r'^  "version": "'),
    ("clients/typescript/package-lock.json", r'^    "": \{\n.*\n +"version": "'),
    ("ops/helm/relay/Chart.yaml", r"^version: "),
)


def updated_files(root: Path, version: str) -> dict[str, str]:
    """Return the new text of each file that holds the version. Raise `ValueError` if it cannot be set everywhere."""
    if not VERSION.fullmatch(version):
        raise ValueError(f"Invalid version '{version}'. Use a form like VERSION=1.2.0 or VERSION=1.2.0.dev0.")
    texts = {name: (root / name).read_text(encoding="utf-8") for name, _ in (*PYTHON_PLACES, *SEMVER_PLACES)}
    for places, spelling in ((PYTHON_PLACES, version), (SEMVER_PLACES, version.replace(".dev", "-dev."))):
        for name, before in places:
            texts[name], count = re.subn(rf"({before})[\w.-]+", rf"\g<1>{spelling}", texts[name], flags=re.MULTILINE)
            if count != 1:
                raise ValueError(f"Found {count} versions in {name} instead of one. Update scripts/set_version.py.")
    return texts


def main(version: str) -> None:
    try:
        texts = updated_files(ROOT, version)
    except ValueError as error:
        sys.exit(str(error))
    for name, text in texts.items():
        (ROOT / name).write_text(text, encoding="utf-8")
    print(*(f"Set {version} in {name}" for name in texts), sep="\n")


if __name__ == "__main__":
    main(" ".join(sys.argv[1:]))
