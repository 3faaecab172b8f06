"""Clones of the repository, in which the tests follow the manual."""

import re
import subprocess

from tests.docs.tree import ROOT
from tests.support.doc_blocks import block

IDENTITY = ("-c", "user.name=Test", "-c", "user.email=test@example.com")
# In the manual, the word `relay` names a container, an image or a volume, except in these places.
NOT_A_DOCKER_NAME = r"(?<=exec relay )relay|(?<=gateway )relay|/var/lib/relay|relay\.dump|(?:-U|-d|-Fc) relay"


class Clone:
    """A clone without a checkout. The commit `current` has the project's files, including uncommitted changes."""

    def __init__(self, directory, umask=0o022):
        self.directory = directory
        self._umask = umask
        self.git("clone", "--shared", "--no-checkout", ROOT, ".")
        self.git(f"--work-tree={ROOT}", "add", "--all")
        self.current = self.git(*IDENTITY, "commit-tree", "--no-gpg-sign", "-m", "Current", self.git("write-tree"))
        self.git("read-tree", "--empty")

    def git(self, *arguments):
        command = ["git", *arguments]
        result = subprocess.run(
            command, cwd=self.directory, umask=self._umask, capture_output=True, text=True, timeout=300, check=False
        )
        assert result.returncode == 0, result.stderr
        return result.stdout.strip()

    def check_out(self, commit):
        self.git("checkout", "--force", commit)


def recipe(page, first_words, name):
    """Return a block of the manual, with `name` for its containers, images and volumes, and with any free port."""
    script = re.sub(r"(?m)^sudo install .*\n", "", block(page, first_words).text)
    script = re.sub(rf"({NOT_A_DOCKER_NAME})|\brelay", lambda found: found[1] or name, script)
    return script.replace("/mnt/backups", f"{name}-backups").replace("-p 8080:8080", "-p 127.0.0.1::8080")
