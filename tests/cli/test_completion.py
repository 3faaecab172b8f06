"""Tests for shell completion, including one with a real bash."""

import os
import shutil
import subprocess

import pytest

from relay.cli.spellings import SECTIONS
from tests.cli.conftest import Shell
from tests.support.installation import RELAY, START_SECONDS

SUMMARY = SECTIONS["Resources"]["customers"].summary

BASH_SCRIPT = """
eval "$(relay admin completion bash)"
complete -p relay
COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
"$(complete -p relay | sed 's/.*-F \\([^ ]*\\) .*/\\1/')" relay
printf '%s\\n' "${COMPREPLY[@]}"
"""


def bash_completions(*words: str) -> list[str]:
    """Return bash's completion spec for `relay`, followed by its completions for the last word."""
    path = os.pathsep.join([str(RELAY.parent), os.environ["PATH"]])
    done = subprocess.run(
        ["bash", "--norc", "-c", BASH_SCRIPT, "bash", *words],
        env={"PATH": path},
        capture_output=True,
        text=True,
        timeout=START_SECONDS,
        check=True,
    )
    assert done.stderr == ""
    return done.stdout.splitlines()


@pytest.mark.requires_tool("bash")
def test_bash_registers_completion() -> None:
    assert bash_completions("relay", "cust") == ["complete -o nosort -F _relay_completion relay", "customers"]


@pytest.mark.parametrize(
    ("words", "offers"),
    [
        (("relay", "endpoints", "r"), ["resume", "rotate-secret"]),
        (("relay", "admin", "ten"), ["tenants"]),
        (("relay", "deliveries", "s"), ["show", "send-now"]),
        (("relay", "events", "show", "--w"), ["--watch"]),
        (("relay", "endpoints", "create", "--signature", "s"), ["standard", "svix", "stripe"]),
    ],
    ids=lambda case: " ".join(case) if isinstance(case, tuple) else "",
)
def test_bash_completes_commands_options_and_choices(offline: Shell, words: tuple[str, ...], offers: list[str]) -> None:
    environment = {"_RELAY_COMPLETE": "bash_complete", "COMP_WORDS": " ".join(words), "COMP_CWORD": str(len(words) - 1)}
    assert offline.run(environment=environment).stdout.decode().split() == [f"plain,{each}" for each in offers]


@pytest.mark.parametrize("shell_name", ["bash", "zsh", "fish"])
def test_each_shell_gets_a_completion_script(offline: Shell, shell_name: str) -> None:
    if shell_name == "bash" and shutil.which("bash") is None:
        pytest.skip("generating the bash script requires bash")
    done = offline.run(environment={"_RELAY_COMPLETE": f"{shell_name}_source"})
    assert (done.returncode, done.stderr) == (0, b"")
    assert f"_RELAY_COMPLETE={shell_name}_complete" in done.stdout.decode()
    assert offline.run("admin", "completion", shell_name).stdout.strip() == done.stdout.strip()


@pytest.mark.parametrize(
    ("shell_name", "environment", "completions"),
    [
        ("zsh", {"COMP_WORDS": "relay cust", "COMP_CWORD": "1"}, ["plain", "customers", SUMMARY]),
        ("fish", {"COMP_WORDS": "relay", "COMP_CWORD": "cust"}, [f"plain,customers\t{SUMMARY}"]),
    ],
    ids=["zsh", "fish"],
)
def test_zsh_and_fish_completions_include_help(
    offline: Shell, shell_name: str, environment: dict[str, str], completions: list[str]
) -> None:
    done = offline.run(environment={**environment, "_RELAY_COMPLETE": f"{shell_name}_complete"})
    assert done.stdout.decode().splitlines() == completions
