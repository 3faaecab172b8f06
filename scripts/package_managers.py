"""Download packages into a directory with apt, Maven, npm or micromamba. This needs only the standard library."""

import os
import platform
import subprocess
import tempfile
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

MAVEN_DEPENDENCY_PLUGIN = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1"
DEBIAN_KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
STEP_SECONDS = 600.0


class DownloadError(Exception):
    """A tool could not be downloaded."""


def run(*command: str | Path, **environment: str) -> str:
    """Run a command and return its output. Raise `DownloadError` with its error output if it fails."""
    try:
        return subprocess.run(
            command,
            env={**os.environ, **environment},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=STEP_SECONDS,
            check=True,
        ).stdout
    except subprocess.CalledProcessError as error:
        raise DownloadError(f"{error}\n{error.stderr or error.stdout}") from error
    except (OSError, subprocess.TimeoutExpired) as error:
        raise DownloadError(str(error)) from error


def private_apt(scratch: str, installed: str) -> list[str]:
    """Return an `apt-get` command that keeps its lists and downloads in `scratch`."""
    for directory in ("state/lists/partial", "cache/archives/partial"):
        Path(scratch, directory).mkdir(parents=True)
    return [
        *("apt-get", "-qq", "-oDebug::NoLocking=true", "-oAPT::Sandbox::User=root"),
        *(f"-oDir::Cache={scratch}/cache", f"-oDir::State={scratch}/state", f"-oDir::State::status={installed}"),
    ]


def extract_packages(directory: Path, target: Path) -> None:
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        list(pool.map(lambda archive: run("dpkg-deb", "--extract", archive, target), directory.glob("*.deb")))


def release_options(apt: Sequence[str], release: str, scratch: str) -> list[str]:
    """Return the options that make `apt` read only this Debian release, from this machine's mirror."""
    own_release = platform.freedesktop_os_release().get("VERSION_CODENAME")
    query = ("indextargets", "--no-release-info", "--format", "$(REPO_URI)")
    mirrors = run(*apt, *query, f"Release: {own_release}", "Component: main").split()
    if not mirrors:
        raise DownloadError(f"This machine has no Debian package source for its release, {own_release}.")
    sources = Path(scratch, "sources.list")
    sources.write_text(f"deb [signed-by={DEBIAN_KEYRING}] {mirrors[0]} {release} main\n")
    return [f"-oDir::Etc::sourcelist={sources}", "-oDir::Etc::sourceparts=-"]


def unpack_debian(
    packages: Sequence[str],
    target: Path,
    installed: str = "/var/lib/dpkg/status",
    release: str | None = None,
    *,
    reinstall: bool = False,
) -> None:
    """Unpack the packages and their dependencies, as they would be under `/`.

    Skip those that `installed` lists. With `reinstall`, skip only dependencies.
    """
    with tempfile.TemporaryDirectory() as scratch:
        apt = private_apt(scratch, installed)
        if release is not None:
            apt += release_options(apt, release, scratch)
        run(*apt, "update")
        run(
            *apt,
            "install",
            "--download-only",
            "--yes",
            "--no-install-recommends",
            f"--reinstall={reinstall}",
            *packages,
        )
        extract_packages(Path(scratch, "cache/archives"), target)


def unpack_from_release(release: str, packages: Sequence[str], target: Path) -> None:
    """Unpack packages of another Debian release, without their dependencies."""
    with tempfile.TemporaryDirectory() as scratch:
        apt = private_apt(scratch, os.devnull)
        apt += release_options(apt, release, scratch)
        run(*apt, "update")
        run("env", "--chdir", scratch, *apt, "download", *packages)
        extract_packages(Path(scratch), target)


def download_jars(artifacts: Sequence[str], target: Path) -> None:
    """Download each `GROUP:ARTIFACT:VERSION` and its dependencies with the machine's Maven."""
    coordinates = "<groupId>{}</groupId><artifactId>{}</artifactId><version>{}</version>".format
    dependencies = "".join(f"<dependency>{coordinates(*each.split(':'))}</dependency>" for each in artifacts)
    pom = target / "pom.xml"
    pom.write_text(
        f"<project><modelVersion>4.0.0</modelVersion>{coordinates('relay', 'tools', '0')}"
        f"<dependencies>{dependencies}</dependencies></project>"
    )
    goal = f"{MAVEN_DEPENDENCY_PLUGIN}:copy-dependencies"
    run("mvn", "--batch-mode", "--quiet", "--file", pom, goal, f"-DoutputDirectory={target}")


def npm(*arguments: str | Path) -> None:
    run("npm", *arguments, "--ignore-scripts", "--no-audit", "--no-fund", NODE_DISABLE_COMPILE_CACHE="1")


def install_conda(packages: Sequence[str], target: Path, final_path: str | None = None) -> None:
    """Install conda-forge packages. Their files contain their own path, so they get the directory's final name."""
    if target.exists():
        target.rmdir()
    prefix = ("--prefix", target, "--relocate-prefix", final_path or target.with_suffix(""))
    run("micromamba", "create", "--yes", *prefix, "--override-channels", "--channel", "conda-forge", *packages)
