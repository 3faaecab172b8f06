"""Download the programs and packages that the tests need into `.tools/`.

Run it as `python -m scripts.install_test_tools KIND`; `make test-ci` does. The tests have no network access.
Nothing is installed system-wide, so it needs no privileges.

This module needs only the standard library, so it can run while pip is still filling the virtual environment.
"""

import argparse
import hashlib
import os
import re
import shutil
import sys
import tempfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from scripts.lower_bounds import HAVE_WHEELS, client_bounds, server_bounds
from scripts.package_managers import (
    MAVEN_DEPENDENCY_PLUGIN,
    DownloadError,
    download_jars,
    extract_packages,
    install_conda,
    npm,
    private_apt,
    release_options,
    run,
    unpack_debian,
    unpack_from_release,
)

ROOT = Path(__file__).parents[1]
TOOLS = ROOT / ".tools"

DEBIAN_PACKAGES = (
    "caddy",
    "chromium",
    "chromium-driver",
    "fonts-liberation",
    "haproxy",
    "nginx",
    "pgbouncer",
    "php-cli",
    "prometheus",
    "redis-server",
    "restic",
    "ruby",
    "shellcheck",
)
WEBKIT_PACKAGES = ("libwebkit2gtk-4.1-0", "webkit2gtk-driver", "x11-xkb-utils", "xkb-data", "xvfb")
# The parts of the `python` base image that the Dockerfile and Relay use.
BASE_IMAGE_PACKAGES = (
    "base-files",
    "base-passwd",
    "ca-certificates",
    "coreutils",
    "dash",
    "findutils",
    "grep",
    "libc-bin",
    "libnss-wrapper",  # The Dockerfile would download it, but tests have no network.
    "libstdc++6",
    "passwd",
    "sed",
    "tzdata",
)
# Debian 12 has no Compose 2 or buildx. These programs from Debian 13 run on Debian 12, but its runc does not.
ENGINE_RELEASE = "trixie"
ENGINE_PACKAGES = ("containerd", "docker-buildx", "docker-cli", "docker-compose", "docker.io", "tini")
# The Debian releases of the test servers, with their own Python versions, which run Patroni and the earlier releases.
SERVER_RELEASES = {"bookworm": "3.11", "trixie": "3.13"}
SERVER_PYTHON = "3.15"
SERVER_BOOTSTRAP_PACKAGES = ("?essential", "apt", "mawk")
SERVER_PACKAGES = (
    *("ca-certificates", "dbus", "git", "iproute2", "procps", "systemd-sysv", "tzdata"),  # A new server has these.
    *("caddy", "curl", "jq", "pgbackrest", "python3-venv", "restic"),
    *("cron", "etcd-client", "etcd-server", "haproxy", "postgresql"),  # For three machines.
)
NPM_PACKAGES = (
    "@octokit/webhooks-examples@7.6.1",
    "@octokit/webhooks-methods@6.0.0",
    "axe-core@4.14.2",
    "oidc-provider@9.17.0",
    "pg@8.23.1",
    "standardwebhooks@1.4.2",
    "stripe@23.4.0",
    "svix@2.11.2",
)
VENDOR_NPM_PACKAGES = ("@linear/sdk@104.2.0", "@zoom/rivet@0.4.0")
VENDOR_PYTHON_PACKAGES = (
    "aws-msk-iam-sasl-signer-python==1.0.2",
    "paddle-python-sdk==1.16.1",
    "pyjwt==2.16.0",
    "python-http-client==3.3.7",
    "sendgrid==6.12.5",
    "shopifyapp==1.0.2",
    "slack-sdk==3.53.1",
    "twilio==9.14.1",
)
HANDLER_NPM_PACKAGES = (
    "@easypost/api@8.9.0",
    "@elevenlabs/elevenlabs-js@2.77.0",
    "@hubspot/api-client@14.0.1",
    "@line/bot-sdk@11.3.0",
    "@mux/mux-node@15.3.0",
    "@workos-inc/node@12.4.2",
    "discord-interactions@4.4.0",
    "github-webhook-handler@1.0.0",
    "gocardless-nodejs@10.1.2",
    "lithic@0.145.0",
    "openai@7.83.0",
    "razorpay@2.9.9",
    "replicate@1.4.0",
    "square@46.0.0",
    "telnyx@7.37.0",
)
KAFKA = ("org.apache.kafka:kafka_2.13:4.4.0", "org.slf4j:slf4j-simple:1.7.36")
# docs/guides/any-language.md names the same versions.
OAPI_CODEGEN = "github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.9.0"
OPENAPI_GENERATOR = "org.openapitools:openapi-generator-cli:7.27.0"
GO_PACKAGES = (
    "github.com/oapi-codegen/nullable@v1.2.0",
    "github.com/oapi-codegen/runtime@v1.9.1",
    "github.com/standard-webhooks/standard-webhooks/libraries/go@v1.3.0",
    "github.com/svix/svix-webhooks/go@v1.99.1",
    "gopkg.in/validator.v2@v2.0.1",
)
JAVA_CLIENT_JARS = (
    "com.fasterxml.jackson.core:jackson-databind:2.21.8",
    "com.fasterxml.jackson.datatype:jackson-datatype-jsr310:2.21.8",
    "com.google.code.findbugs:jsr305:3.0.2",
    "com.standardwebhooks:standardwebhooks:1.3.0",
    "jakarta.annotation:jakarta.annotation-api:1.3.5",
    "org.apache.httpcomponents:httpmime:4.5.14",
    "org.openapitools:jackson-databind-nullable:0.2.13",
)
KUBERNETES = "1.34.3"
KUBERNETES_VALIDATE = "kubernetes-validate==1.37.0"
SCHEMATHESIS_PACKAGES = (
    "graphql-core==3.3.2",
    "harfile==0.6.0",
    "hypothesis-graphql==0.13.7",
    "jsonschema-rs==0.60.3",
    "pyrate-limiter==4.8.0",
    "schemathesis==4.32.5",
)
SQLALCHEMY_2_0 = "sqlalchemy==2.0.59"
SVIX_SDK_1 = "svix==1.99.1"
SVIX_JAVA_SDK = "com.svix:svix:1.99.1"
OLDEST_SVIX_SDK = "svix==1.40.0"
CATALOG_NPM_PACKAGES = ("@sinclair/typebox@0.34.52", "zod@4.7.4")
CATALOG_PYTHON_PACKAGES = ("datamodel-code-generator==0.119.0", "openapi-spec-validator==0.9.0")
# The packages of docs/tutorials/build-a-typescript-application.md, and the drivers that the outbox guide names.
APPLICATION_NPM_PACKAGES = (
    "@electric-sql/pglite@0.6.4",
    "@prisma/orm-postgres@8.1.0",
    "@types/node@26.6.13",
    "@types/pg@8.23.1",
    "drizzle-orm@0.45.4",
    "knex@3.3.0",
    "kysely@0.29.10",
    "openapi-typescript@7.13.0",
    "pg@8.23.1",
    "postgres@4.4.0",
    "typescript@5.9.3",
    "vitest@5.1.2",
    "zod@4.7.4",
    "zod-openapi@6.0.3",
)
GITHUB_OPENAPI = "@octokit/openapi@24.0.0"
ASYNCSSH = "asyncssh==2.26.1"


def install_npm(target: Path) -> None:
    npm("install", "--prefix", target, "--no-save", "--no-package-lock", *NPM_PACKAGES)


def install_npm_lock(project: str, target: Path) -> None:
    """Install the npm packages that a directory of this repository locks."""
    for name in ("package.json", "package-lock.json"):
        shutil.copy(ROOT / project / name, target)
    npm("ci", "--prefix", target.resolve())  # npm rejects the lock file if the path has a symlink.


def download_wheels(target: Path) -> None:
    """Download the locked and the oldest dependencies, for the tests that install Relay."""
    for lock in (ROOT / "requirements.lock", Path(sys.prefix, "build.lock")):
        run(sys.executable, "-m", "pip", "download", "--no-deps", "--dest", target, "--requirement", lock)
    if HAVE_WHEELS:
        for bounds in (server_bounds(), client_bounds()):
            run(sys.executable, "-m", "pip", "download", "--only-binary=:all:", "--dest", target / "oldest", *bounds)


def read_current(path: str) -> str:
    return (ROOT / path).read_text()


def read_previous(path: str) -> str:
    """Read a file of the previous release."""
    from tests.support.releases import PREVIOUS  # noqa: PLC0415 - it needs the development tools

    return run("git", "-C", ROOT, "show", f"{PREVIOUS.commit}:{path}")


def read_hand_built(path: str) -> str:
    """Read a file of the release with which a test server's life starts."""
    from tests.support.releases import HAND_BUILT  # noqa: PLC0415 - it needs the development tools

    return run("git", "-C", ROOT, "show", f"{HAND_BUILT.commit}:{path}")


def base_image(dockerfile: str) -> tuple[str, str]:
    """Return the Python version and the Debian release of a Dockerfile's base image."""
    ((python, release),) = re.findall(r"^ARG PYTHON=python:([\d.]+)-slim-(\w+)$", dockerfile, re.MULTILINE)
    return python, release


def install_engine(target: Path) -> None:
    """Install Docker, and the root file systems for the stand-ins of the base images.

    `previous-base` is for the previous release's Python image, and `base` is for all the others.
    """
    base = target / "base"
    (base / "opt").mkdir(parents=True)
    with ThreadPoolExecutor() as pool:
        steps = [
            pool.submit(install_docker, target),
            pool.submit(install_python_root, read_current("Dockerfile"), base),
            pool.submit(install_python_root, read_previous("Dockerfile"), target / "previous-base"),
            pool.submit(unpack_from_release, ENGINE_RELEASE, ["busybox-static", "prometheus"], base),
            pool.submit(install_conda, ["postgresql=18"], base / "opt/postgresql", "/opt/postgresql"),
        ]
        for step in steps:
            step.result()


def install_docker(target: Path) -> None:
    unpack_from_release(ENGINE_RELEASE, ENGINE_PACKAGES, target)
    unpack_debian(["iproute2", "iptables", "runc"], target)
    is_unpacked = (target / "usr/sbin/xtables-legacy-multi").exists()  # apt skips a package that the machine has.
    program = "xtables-legacy-multi" if is_unpacked else "/usr/sbin/xtables-legacy-multi"
    for name in ("iptables", "ip6tables"):
        (target / "usr/sbin" / name).symlink_to(program)


def install_python_root(dockerfile: str, target: Path) -> None:
    """Unpack a root file system that stands in for the Dockerfile's base image. Like that, it has no bytecode."""
    python, release = base_image(dockerfile)
    target.mkdir(exist_ok=True)
    unpack_debian(BASE_IMAGE_PACKAGES, target, installed=os.devnull, release=release)
    for name in ("passwd", "group"):
        shutil.copy(target / f"usr/share/base-passwd/{name}.master", target / "etc" / name)
    install_conda([f"python={python}", "pip"], target / "usr/local", "/usr/local")
    for bytecode in list(target.glob("usr/local/**/__pycache__")):
        shutil.rmtree(bytecode)


def download_image_wheels(target: Path) -> None:
    """Download the wheels that the Dockerfile installs, in this version and in the previous release."""
    for read in (read_current, read_previous):
        python, _ = base_image(read("Dockerfile"))
        download_locked_wheels(python, read, target)


def download_locked_wheels(python: str, read: Callable[[str], str], target: Path) -> None:
    pins = re.findall(r"^\S+==\S+", read("requirements.lock"), re.MULTILINE)
    pins += re.findall(r"^setuptools==\S+", read("requirements/dev.lock"), re.MULTILINE)
    download = (sys.executable, "-m", "pip", "download", "--no-deps", "--only-binary=:all:", "--dest", target)
    run(*download, f"--python-version={python}", *pins)


def download_patroni(python: str, target: Path) -> None:
    """Download Patroni's locked packages. Some have no wheel, so the server builds them."""
    pins = re.findall(r"^\S+==\S+", read_current("ops/patroni/requirements.lock"), re.MULTILINE)
    run(sys.executable, "-m", "pip", "download", "--no-deps", "--dest", target, f"--python-version={python}", *pins)


def install_server(target: Path) -> None:
    """Download what a test server installs: Debian's packages, Python, Patroni and each version's dependencies."""
    with ThreadPoolExecutor() as pool:
        steps = [pool.submit(mirror_debian, release, target / release) for release in SERVER_RELEASES]
        install_conda([f"python={SERVER_PYTHON}"], target / "python", "/opt/python")
        for read in (read_current, read_previous):  # A rollback installs the previous release on this Python.
            download_locked_wheels(SERVER_PYTHON, read, target / "wheels")
        for python in SERVER_RELEASES.values():
            for read in (read_previous, read_hand_built):
                download_locked_wheels(python, read, target / "wheels")
        download_patroni(SERVER_RELEASES["trixie"], target / "wheels")
        for step in steps:
            step.result()


def mirror_debian(release: str, target: Path) -> None:
    """Create an apt repository in `packages`, and unpack enough of Debian in `root` for dpkg to install the rest."""
    root, repository = target / "root", target / "packages"
    repository.mkdir(parents=True)
    with tempfile.TemporaryDirectory() as scratch:
        archives = Path(scratch, "cache/archives")
        apt = private_apt(scratch, os.devnull)
        apt += release_options(apt, release, scratch)
        download = (*apt, "install", "--download-only", "--yes", "--no-install-recommends")
        run(*apt, "update")
        run(*download, *SERVER_BOOTSTRAP_PACKAGES)
        shutil.copytree(archives, root / "bootstrap")
        extract_packages(archives, root)
        merge_usr(root)
        run(*download, *SERVER_BOOTSTRAP_PACKAGES, *SERVER_PACKAGES)
        with (repository / "Packages").open("w") as index:
            for archive in archives.glob("*.deb"):
                name = archive.name.replace("%", "_")  # apt reads the name as part of a URL.
                content = archive.read_bytes()
                (repository / name).write_bytes(content)
                digest = hashlib.sha256(content).hexdigest()
                index.write(run("dpkg-deb", "--field", archive))
                index.write(f"Filename: ./{name}\nSize: {len(content)}\nSHA256: {digest}\n\n")


def merge_usr(root: Path) -> None:
    """Make `/bin` and its like links into `/usr`, as Debian's installer does."""
    for name in ("bin", "sbin", "lib", "lib64"):
        directory = root / name
        if directory.is_dir() and not directory.is_symlink():
            shutil.copytree(directory, root / "usr" / name, symlinks=True, dirs_exist_ok=True)
            shutil.rmtree(directory)
            directory.symlink_to(f"usr/{name}")


def install_kubernetes(target: Path) -> None:
    """Install kubectl, which contains Kustomize, and a validator that contains the Kubernetes API schemas."""
    unpack_debian(["kubernetes-client"], target)
    run(sys.executable, "-m", "pip", "install", "--no-compile", "--target", target / "python", KUBERNETES_VALIDATE)


def install_kube_node(target: Path) -> None:
    """Install the parts of a node that `engine` and `kube-apiserver` lack, and a kubectl of the same version."""
    install_conda([f"kubernetes-client={KUBERNETES}"], target)
    unpack_debian(["containernetworking-plugins", "dnsmasq-base"], target)


def install_schemathesis(target: Path) -> None:
    """Install schemathesis, which needs an older jsonschema-rs than Relay. The development lock has the rest."""
    run(sys.executable, "-m", "pip", "install", "--no-deps", "--no-compile", "--target", target, *SCHEMATHESIS_PACKAGES)


def install_sqlalchemy(target: Path) -> None:
    """Install SQLAlchemy 2.0, which flushes sessions at other times than the development lock's 2.1."""
    run(sys.executable, "-m", "pip", "install", "--no-deps", "--no-compile", "--target", target, SQLALCHEMY_2_0)


def install_svix(target: Path) -> None:
    """Install older versions of Svix's Python SDK. The development lock has version 2 and all their dependencies."""
    run(sys.executable, "-m", "pip", "install", "--no-deps", "--target", target, SVIX_SDK_1)
    run(sys.executable, "-m", "pip", "install", "--no-deps", "--target", target / "oldest", OLDEST_SVIX_SDK)


def install_catalog(target: Path) -> None:
    """Install libraries that write JSON Schemas, and programs that read the catalog's export."""
    run(sys.executable, "-m", "pip", "install", "--target", target / "python", *CATALOG_PYTHON_PACKAGES)
    npm("install", "--prefix", target.resolve(), "--no-save", "--no-package-lock", *CATALOG_NPM_PACKAGES)


def install_typescript_application(target: Path) -> None:
    npm("install", "--prefix", target.resolve(), "--no-save", "--no-package-lock", *APPLICATION_NPM_PACKAGES)


def install_vendors(target: Path) -> None:
    """Install the vendors' large SDKs. The development lock has the other packages that their verifiers import."""
    run(
        sys.executable, "-m", "pip", "install", "--no-deps", "--no-compile", "--target", target, *VENDOR_PYTHON_PACKAGES
    )
    npm("install", "--prefix", target, "--no-save", "--no-package-lock", *VENDOR_NPM_PACKAGES)


def install_handlers(target: Path) -> None:
    """Install programs and libraries that receive vendors' webhooks."""
    unpack_debian(["webhook"], target, installed=os.devnull)
    npm("install", "--prefix", target.resolve(), "--no-save", "--no-package-lock", *HANDLER_NPM_PACKAGES)


def download_github_description(target: Path) -> None:
    """Keep GitHub.com's OpenAPI description. The package also has hundreds of megabytes for other editions."""
    with tempfile.TemporaryDirectory() as scratch:
        npm("pack", "--pack-destination", scratch, GITHUB_OPENAPI)
        (archive,) = Path(scratch).iterdir()
        run("tar", "-xzf", archive, "-C", target, "--strip-components=2", "package/generated/api.github.com.json")


def install_ssh(target: Path) -> None:
    """Install OpenSSH's client, and a server library that needs neither root nor a user account."""
    unpack_debian(["openssh-client"], target)
    run(sys.executable, "-m", "pip", "install", "--no-deps", "--target", target / "python", ASYNCSSH)


def install_webkit(target: Path) -> None:
    """Install WebKitGTK and a display for it.

    Both start other programs by absolute paths, which no setting overrides. This makes the paths relative to `target`.
    """
    unpack_debian(WEBKIT_PACKAGES, target, reinstall=True)
    (library,) = target.glob("usr/lib/*/libwebkit2gtk-4.1.so.0")
    for program, directory in (
        (library, f"lib/{library.parent.name}/webkit2gtk-4.1"),
        (target / "usr/bin/Xvfb", "bin"),
    ):
        absolute, relative = f"/usr/{directory}\0", f"usr//{directory}\0"  # They must be equally long.
        program.write_bytes(program.read_bytes().replace(absolute.encode(), relative.encode()))


def install_generators(target: Path) -> None:
    """Download the client generators and their clients' libraries. Tests use the Go module cache as their proxy."""
    go = partial(run, "go", "-C", target, GOMODCACHE=str(target / "go"), GOFLAGS="-modcacherw")
    go("install", "-n", OAPI_CODEGEN)  # With -n, Go downloads without compiling.
    go("mod", "init", "tools")
    go("get", *GO_PACKAGES)
    goal = f"{MAVEN_DEPENDENCY_PLUGIN}:copy"
    run("mvn", "--batch-mode", "--quiet", goal, f"-Dartifact={OPENAPI_GENERATOR}", f"-DoutputDirectory={target}")
    (target / "java").mkdir()
    download_jars(JAVA_CLIENT_JARS, target / "java")
    (target / "svix-java").mkdir()
    download_jars([SVIX_JAVA_SDK], target / "svix-java")


INSTALLERS: dict[str, Callable[[Path], None]] = {
    "actionlint": partial(install_conda, ["actionlint=1.7.12", "shellcheck=0.11.0"]),
    "apache": partial(unpack_debian, ["apache2-bin"]),
    "catalog": install_catalog,
    "debian": partial(unpack_debian, DEBIAN_PACKAGES),
    "elasticmq": partial(download_jars, ["org.elasticmq:elasticmq-server_2.13:1.6.12"]),
    "engine": install_engine,
    "etcd": partial(unpack_debian, ["etcd-server"]),
    "firefox": partial(unpack_debian, ["firefox-esr"], reinstall=True),
    "generators": install_generators,
    "github": download_github_description,
    "handlers": install_handlers,
    "helm": partial(install_conda, ["kubernetes-helm=4.2.0"]),
    "image-wheels": download_image_wheels,
    "kafka": partial(download_jars, KAFKA),
    "kube-apiserver": partial(install_conda, [f"kubernetes-server={KUBERNETES}", "etcd=3.4.16"]),
    "kube-node": install_kube_node,
    "kubernetes": install_kubernetes,
    "mcp-events": partial(install_npm_lock, "examples/mcp-events"),
    "minio": partial(install_conda, ["minio-server=2025.01.20"]),
    "npm": install_npm,
    "postgresql-15": partial(install_conda, ["postgresql=15"]),
    "rabbitmq": partial(install_conda, ["rabbitmq-server=4.2.5"]),
    "schemathesis": install_schemathesis,
    "server": install_server,
    "sqlalchemy": install_sqlalchemy,
    "ssh": install_ssh,
    "svix": install_svix,
    "typescript": partial(install_npm_lock, "clients/typescript"),
    "typescript-application": install_typescript_application,
    "vendors": install_vendors,
    "webkit": install_webkit,
    "wheels": download_wheels,
}


def main() -> int:
    """Fill `.tools/KIND`. The directory appears only when it is complete."""
    parser = argparse.ArgumentParser(prog="python -m scripts.install_test_tools")
    parser.add_argument("kind", choices=INSTALLERS)
    kind = parser.parse_args().kind
    target, incomplete = TOOLS / kind, TOOLS / f"{kind}.incomplete"
    for directory in (target, incomplete):
        if directory.exists():
            shutil.rmtree(directory)
    incomplete.mkdir(parents=True)
    print(f"Downloading test tools: {kind}", flush=True)
    try:
        INSTALLERS[kind](incomplete)
    except DownloadError as error:
        print(
            f"Could not download the {kind} tools. CONTRIBUTING.md lists the prerequisites.\n{error}", file=sys.stderr
        )
        return 1
    incomplete.rename(target)
    target.touch()  # Unpacking restores old timestamps, which make would take as out of date.
    return 0


if __name__ == "__main__":
    sys.exit(main())
