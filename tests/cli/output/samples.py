"""The commands, and the text and locale with which their output is tested."""

from relay.cli.groups import Group

ASCII = {"LC_ALL": "C", "PYTHONUTF8": "0", "PYTHONCOERCECLOCALE": "0", "PYTHONIOENCODING": "ascii"}
UNUSUAL_TEXT = "caf\u00e9 \u202f\U0001f600 \u202egnp.exe \x1b[31mred\x07 \ud800"


def all_commands(group, path):
    for name in group.names:
        command = group.load_command(name)
        if isinstance(command, Group):
            yield from all_commands(command, f"{path} {name}")
        else:
            yield f"{path} {name}", command
