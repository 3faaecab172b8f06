"""The restic repository of off-site copies, and the rules for choosing and expiring them.

A copy is one snapshot. Its host is the installation's ID, which is new after each installation or restore. Its tags
have the form NAME=VALUE, and hold the other fields of `Copy`.
"""

import json
import subprocess
from dataclasses import dataclass
from typing import Any

KEPT = 7
CONNECT_SECONDS = 60
TRANSFER_SECONDS = 20 * 3600
INCOMPLETE = 3  # restic's exit code if it saved a snapshot without some of its files.


class Failure(Exception):
    """An error whose message is for the administrator."""


@dataclass(frozen=True)
class Copy:
    """A backup in the repository, with its secret keys and settings."""

    id: str
    installation: str
    dump: str  # The backup's path in the snapshot.
    number: int  # Its place among the installation's copies. A clock could be wrong.
    time: str
    daily: str  # The name of the newest daily backup at that time.
    is_empty: bool
    restore_mb: int  # The disk space that its download and restore need.
    restored_from: str  # The ID of the copy from which the installation began, if any.
    keys: str = ""  # A hash of its secret keys.

    @property
    def is_daily(self) -> bool:
        return self.dump.endswith(f"/{self.daily}")


def _parse(snapshot: dict[str, Any]) -> Copy:
    tags = dict(tag.split("=", 1) for tag in snapshot["tags"] if "=" in tag)
    return Copy(
        id=snapshot["short_id"],
        installation=snapshot["hostname"],
        dump=next(path for path in snapshot["paths"] if path.endswith(".dump")),
        number=int(tags["number"]),
        time=tags["time"],
        daily=tags["daily"],
        is_empty=tags["is_empty"] == "True",
        restore_mb=int(tags["restore_mb"]),
        restored_from=tags["restored_from"],
        keys=tags.get("keys", ""),
    )


def describe(copies: list[Copy]) -> str:
    lines = ["copy      installation  backup"]
    for copy in sorted(copies, key=lambda each: (each.installation, each.number)):
        lines.append(f"{copy.id}  {copy.installation}  {copy.time}{'  (empty)' if copy.is_empty else ''}")
    return "\n".join(lines)


def expired(own: list[Copy]) -> list[Copy]:
    """Return an installation's copies, except the newest and the last seven daily ones. `own` has the oldest first."""
    kept = [copy for copy in own if copy.is_daily][-KEPT:] + own[-1:]
    return [copy for copy in own if copy not in kept]


def choose(copies: list[Copy], name: str) -> Copy:
    """Return the named copy, or the named installation's newest. Without a name, there must be one obvious choice."""
    if not copies:
        raise Failure("The repository has no copies. Check RESTIC_REPOSITORY.")
    if name:
        candidates = [copy for copy in copies if name in (copy.id, copy.installation)][-1:]
    else:
        newest = {copy.installation: copy for copy in copies if not copy.is_empty}.values()
        continued = {copy.restored_from for copy in newest}
        candidates = [copy for copy in newest if copy.id not in continued]
    if len(candidates) != 1:
        problem = f"There is no copy of {name}" if name else "The copies are empty, or from several installations"
        raise Failure(f"{problem}. Choose one with --copy ID.\n\n{describe(copies)}")
    return candidates[0]


@dataclass(frozen=True)
class Repository:
    """restic, with the variables that name and unlock the repository."""

    environment: dict[str, str]

    def _call(self, *arguments: str, timeout: int = TRANSFER_SECONDS, **streams: Any) -> subprocess.CompletedProcess:  # noqa: ANN401 - options of `run`
        command = ["restic", "--no-cache", *arguments]  # A cache could hide damage to the repository.
        try:
            return subprocess.run(
                command,
                env=self.environment,
                cwd="/",
                stdin=subprocess.DEVNULL,
                timeout=timeout,
                check=False,
                **streams,
            )
        except subprocess.TimeoutExpired as error:
            log = (error.stderr or b"").decode(errors="replace").strip().rpartition("\n")[2]
            advice = "Check its address, its credentials and the network."
            raise Failure(f"The repository did not respond within {timeout} seconds. {advice}\n{log}") from None

    def run(self, *arguments: str, **streams: Any) -> bytes:  # noqa: ANN401 - options of `run`
        result = self._call(*arguments, **streams)
        if result.returncode:
            raise Failure(f"`restic {arguments[0]}` failed. Its error is above.")
        return result.stdout

    def open(self, *, create: bool) -> None:
        """Check the address and the password. restic itself would keep retrying for a quarter of an hour."""
        # restic refuses to initialize a repository twice.
        if create and self._call("init", timeout=CONNECT_SECONDS, capture_output=True).returncode == 0:
            return
        result = self._call("cat", "config", "--no-lock", timeout=CONNECT_SECONDS, capture_output=True)
        if result.returncode:
            log = result.stderr.decode(errors="replace").strip()
            raise Failure(f"Cannot open the repository. Check its address, credentials and password.\n{log}")

    def copies(self) -> list[Copy]:
        """List the copies, with each installation's oldest first."""
        output = self.run("snapshots", "--json", "--no-lock", "--tag=relay-copy", stdout=subprocess.PIPE)
        return sorted(map(_parse, json.loads(output) or []), key=lambda copy: copy.number)

    def add(self, installation: str, paths: list[str], tags: dict[str, object]) -> None:
        self.run("unlock", "--quiet")  # This removes only the locks of processes that have ended.
        options = [f"--tag={name}={value}" for name, value in tags.items()]
        code = self._call("backup", f"--host={installation}", "--tag=relay-copy", *options, *paths).returncode
        if code == INCOMPLETE:
            self.delete(
                [copy for copy in self.copies() if copy.installation == installation and copy.number == tags["number"]]
            )
        if code:
            raise Failure("`restic backup` failed. Its error is above.")

    def delete(self, copies: list[Copy]) -> None:
        """Delete copies and all unused data. By default restic leaves some, which could include erased events."""
        self.run("unlock", "--quiet")
        if copies:
            self.run("forget", "--quiet", *(copy.id for copy in copies))
        self.run("prune", "--quiet", "--max-unused=0")
