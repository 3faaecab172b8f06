"""Tests that the lock files are complete for every supported Python version."""

import re
import tomllib
from importlib.metadata import distribution

import pytest
from packaging.requirements import Requirement
from packaging.specifiers import SpecifierSet
from packaging.utils import canonicalize_name

from tests.docs.tree import ROOT

PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
EXTRAS = set(PROJECT["optional-dependencies"])
PINNED = re.compile(r"^([\w.-]+)==(\S+)", re.MULTILINE)

OLDEST = re.sub(r"^>=", "", PROJECT["requires-python"]) + ".0"
NEWEST = max(
    (each.rpartition(" ")[2] for each in PROJECT["classifiers"] if re.search(r":: 3\.\d+$", each)),
    key=lambda version: int(version.partition(".")[2]),
)
PYTHONS = [OLDEST, f"{NEWEST}.99"]


def _locked(name: str) -> dict[str, str]:
    """Return the pinned version of each package in a lock file."""
    return {canonicalize_name(each): version for each, version in PINNED.findall((ROOT / name).read_text())}


def _applicable(requirements: list[str], python: str, extras: set[str], system: str) -> list[Requirement]:
    """Return the requirements that apply to this Python version and operating system."""
    environment = {
        "python_version": ".".join(python.split(".")[:2]),
        "python_full_version": python,
        "sys_platform": system.lower(),
        "platform_system": system,
        "os_name": "posix",
        "implementation_name": "cpython",
        "platform_python_implementation": "CPython",
    }
    read = [Requirement(text) for text in requirements]
    return [
        each
        for each in read
        if each.marker is None or any(each.marker.evaluate(environment | {"extra": e}) for e in extras)
    ]


def _missing(locked: dict[str, str], python: str, extras: set[str], system: str = "Linux") -> list[str]:
    """Return a message for each requirement that the lock file omits or pins to an incompatible version."""
    own = [*PROJECT["dependencies"], *(each for extra in extras for each in PROJECT["optional-dependencies"][extra])]
    pending, seen, missing = [("relay", each) for each in _applicable(own, python, {""}, system)], set(), []
    while pending:
        parent, requirement = pending.pop()
        name, requested_extras = canonicalize_name(requirement.name), frozenset(requirement.extras) | {""}
        if not requirement.specifier.contains(locked.get(name, "0"), prereleases=True) or name not in locked:
            missing.append(
                f"{parent} on Python {python} requires {requirement}, but the lock has {name} {locked.get(name)}"
            )
        elif (name, requested_extras) not in seen:
            seen.add((name, requested_extras))
            needs = distribution(name).requires or []
            pending += [(name, each) for each in _applicable(needs, python, set(requested_extras), system)]
    return missing


@pytest.mark.parametrize("python", PYTHONS)
@pytest.mark.parametrize(
    ("name", "extras"), [("requirements.lock", EXTRAS - {"dev", "mcp"}), ("requirements/dev.lock", EXTRAS)]
)
def test_lock_is_complete_on_each_supported_python(name: str, extras: set[str], python: str) -> None:
    assert _missing(_locked(name), python, extras) == []


def test_lock_is_complete_on_macos() -> None:
    assert _missing(_locked("requirements.lock"), PYTHONS[-1], set(), "Darwin") == []


@pytest.mark.parametrize("python", PYTHONS)
def test_locked_packages_support_each_python(python: str) -> None:
    requires_python = {
        name: distribution(name).metadata.get("Requires-Python", "") for name in _locked("requirements/dev.lock")
    }
    assert {
        name: requirement
        for name, requirement in requires_python.items()
        if not SpecifierSet(requirement).contains(python)
    } == {}


def test_missing_indirect_dependency_is_detected() -> None:
    locked = _locked("requirements.lock")
    del locked["h11"]
    assert [each for each in _missing(locked, OLDEST, set()) if each.startswith("httpcore")]
