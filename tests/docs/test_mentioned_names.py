"""Tests that every setting and command mentioned in the README, the docs and `ops/` exists.

The changelog is excluded, because it mentions removed and misspelled names.
"""

import re
from collections.abc import Iterator

import pytest

from relay.settings.definitions import setting_definitions
from scripts.docs.cli_reference import commands
from tests.docs.tree import ROOT, project_files

SETTINGS = {row.name for row in setting_definitions()} | {
    f"{row.name}_FILE" for row in setting_definitions() if row.kind.secret
}
KUBERNETES_VARIABLES = {"RELAY_PORT", "RELAY_SERVICE_HOST", "RELAY_SERVICE_PORT"}
"""Variables that Kubernetes sets."""

COMMANDS = {ctx.command_path for ctx, _ in commands()}
GROUPS = {path.rpartition(" ")[0] for path in COMMANDS}

SHELL_WORD = re.compile(r"""(?:"[^"]*"|'[^']*'|\S)+""")
CONTAINER_COMMAND = re.compile(r"\b(?:docker(?: compose)?|kubectl) (exec|run) ([^`\n|&;<>#]+)")
CONTAINER_FLAGS = {"-d", "--detach", "--init", "-i", "-t", "-it", "-T", "--rm", "--no-deps"}
CONTAINER_OPTIONS = {"-e", "-n", "-p", "-v", "--entrypoint", "--log-opt", "--name", "--restart", "--stop-timeout"}
RELAY_IMAGE = re.compile(r"(?:\S+/)?(?:relay(?:-\w+)?|gateway|dispatcher|testkit)(?::\S+)?")
"""Matches the images and Compose services whose entrypoint is `relay`."""


def _texts() -> Iterator[tuple[str, str]]:
    """Yield the name and text of every document and deployment file, including decision records."""
    for path in project_files():
        name = str(path.relative_to(ROOT))
        is_deployed = name == "Dockerfile" or name.startswith("ops/")
        if name != "CHANGELOG.md" and (path.suffix in (".md", ".service", ".yml") or is_deployed):
            yield name, path.read_text(encoding="utf-8")


def test_every_mentioned_setting_exists() -> None:
    unknown = {
        (page, name)
        for page, text in _texts()
        for name in re.findall(r"(?<![\w_])RELAY_[A-Z]+(?:_[A-Z]+)*(?![\w*…])", text)
        if name not in SETTINGS | KUBERNETES_VARIABLES
    }
    assert unknown == set()


def _container_commands(text: str) -> Iterator[str]:
    """Yield each command that the text runs in a container, without Docker's or kubectl's own arguments."""
    for verb, arguments in CONTAINER_COMMAND.findall(text.replace("\\\n", " ")):
        container, *command = _without_options(SHELL_WORD.findall(arguments))
        if verb == "run" and RELAY_IMAGE.fullmatch(container):
            command.insert(0, "relay")
        yield " ".join(command[command.index("--") + 1 :] if "--" in command else command)


def _without_options(words: list[str]) -> list[str]:
    while words[0].startswith("-"):
        assert words[0] in CONTAINER_FLAGS | CONTAINER_OPTIONS, "add it to CONTAINER_FLAGS or CONTAINER_OPTIONS"
        words = words[1:] if words[0] in CONTAINER_FLAGS else words[2:]
    return words


def _unknown_commands(text: str) -> set[str]:
    """Return the `relay` commands that do not exist, among those in inline code and those run in a container."""

    def exists(words: list[str]) -> bool:
        paths = (" ".join(words[:count]) for count in range(2, len(words) + 1))
        return next((path in COMMANDS for path in paths if path not in GROUPS), True)

    mentions = "".join([text, *(f"`{command}`" for command in _container_commands(text))])
    return {each for each in re.findall(r"`(relay(?: [a-z][a-z-]*)+)", mentions) if not exists(each.split())}


def test_every_mentioned_command_exists() -> None:
    unknown = {(page, each) for page, text in _texts() for each in _unknown_commands(_without_removed_commands(text))}
    assert unknown == set()


@pytest.mark.parametrize(
    "template",
    [
        "Run `relay {}`.",
        "docker exec relay relay {}",
        "Run `docker exec -it relay relay {} --json`.",
        "docker run --rm -e 'A=b c' \\\n  registry.example.com/relay:2 {}",
        "echo 1 | docker compose exec -T gateway relay {} > out",
        "docker compose run --rm --no-deps gateway {}  # a comment",
        "kubectl exec deployment/relay-dispatcher -c relay -- relay {}",
    ],
)
def test_unknown_command_is_found(template: str) -> None:
    assert _unknown_commands(template.format("status")) == {"relay status"}
    assert _unknown_commands(template.format("admin status")) == {"relay admin status"}
    assert _unknown_commands(template.format("admin verify")) == set()


def _without_removed_commands(text: str) -> str:
    """Drop the upgrade step that lists the removed commands."""
    return re.sub(r"^### Removed commands.*?\|\n\n", "", text, flags=re.DOTALL | re.MULTILINE)
