"""Read the settings of relay.service, and run programs as it does. This needs root, and only the standard library.

service.py setting NAME      Print one setting.
service.py run PROGRAM...    Run a program as the service's user, with its settings.
service.py ignored-lines     Describe the lines of its environment files that systemd ignores.
"""

import os
import pwd
import re
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

USER = "relay"
TIMEOUT_SECONDS = 60


def _show(name: str) -> str:
    command = ["/bin/systemctl", "show", "relay.service", "--value", f"--property={name}"]
    return subprocess.check_output(command, text=True, timeout=TIMEOUT_SECONDS)


def environment_files() -> list[str]:
    return re.findall(r"^(.+) \(ignore_errors=\w+\)$", _show("EnvironmentFiles"), re.MULTILINE)


def read_environment_files(paths: list[str]) -> dict[str, str]:
    """Have systemd itself read the files, because its syntax is not a shell's."""
    with tempfile.NamedTemporaryFile(dir="/run", prefix="relay-") as output:
        command = ["/usr/bin/systemd-run", "--quiet", "--collect", "--service-type=oneshot"]
        command += ["--property=LogLevelMax=notice", f"--property=StandardOutput=file:{output.name}"]
        for path in paths:
            optional = "" if Path(path).exists() else "-"  # This prefix would also hide an unreadable file.
            command.append(f"--property=EnvironmentFile={optional}{path}")
        if subprocess.call([*command, "/usr/bin/env", "--null"], timeout=TIMEOUT_SECONDS) != 0:
            sys.exit(f"systemd cannot read {' or '.join(paths)}. Save the file as UTF-8.")
        return dict(entry.split("=", 1) for entry in os.fsdecode(output.read()).split("\0") if entry)


def read_environment() -> dict[str, str]:
    """Return the variables that the service gets at its next start, including those of drop-ins."""
    # systemctl quotes for a shell, but shlex does not undo these two escapes.
    assignments = shlex.split(re.sub(r"\\([$`])", r"\1", _show("Environment")))
    from_unit = dict(assignment.split("=", 1) for assignment in assignments)
    if not from_unit and not environment_files():
        sys.exit("relay.service is missing. Run ops/server/install in your clone of Relay.")
    return from_unit | read_environment_files(environment_files())


def as_service(environment: dict[str, str]) -> dict[str, Any]:
    """Return the options of `subprocess.Popen` that run a program as the service's user."""
    user = pwd.getpwnam(USER)
    return {
        "env": environment | {"HOME": user.pw_dir, "USER": USER, "LOGNAME": USER, "TMPDIR": "/tmp"},  # noqa: S108 - root's own may be private
        "user": user.pw_uid,
        "group": user.pw_gid,
        "extra_groups": os.getgrouplist(USER, user.pw_gid),
        "umask": 0o077,
        "cwd": "/",
    }


def is_services(path: Path) -> bool:
    """Return whether the service owns a directory above the path. It could plant a link there, so root stays out."""
    directories = (*path.absolute().parents, *path.resolve().parents)
    return any(each.exists() and each.lstat().st_uid == pwd.getpwnam(USER).pw_uid for each in directories)


def describe_ignored_lines(path: Path, environment: dict[str, str]) -> list[str]:
    """Name each line that sets no variable. Its text is left out, because it can be a secret."""
    descriptions = []
    for number, text in enumerate(path.read_text(encoding="utf-8", errors="replace").split("\n"), 1):
        line = text.strip()
        name, equals, _ = line.partition("=")
        if not line or line.startswith(("#", ";")) or (equals and name.strip() in environment):
            continue
        is_continuation = any(line.strip("\"'\\") in value for value in environment.values())
        setting = re.match(r"\W*(?:export\s+)?((?:RELAY|DATABASE|RESTIC)_\w+)", line)
        if setting or not is_continuation:
            named = f" ({setting[1]})" if setting else ""
            descriptions.append(
                f"systemd ignores line {number}{named} of {path}. Write NAME=value without `export`, "
                "close every quote, and save the file as UTF-8 without a byte order mark."
            )
    return descriptions


def main(arguments: list[str]) -> None:
    environment = read_environment()
    match arguments:
        case ["setting", name]:
            print(environment.get(name, "").strip())
        case ["run", *command]:
            sys.exit(subprocess.call(command, **as_service(environment)))
        case ["ignored-lines"]:
            for path in filter(Path.exists, map(Path, environment_files())):
                for description in describe_ignored_lines(path, environment):
                    print(description)
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main(sys.argv[1:])
