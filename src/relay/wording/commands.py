"""Write a `relay` command line that a user can paste into a shell."""

from __future__ import annotations

import shlex


class Name(str):
    """A command's only positional argument, if a user chose it. It may look like an option, as `-staging` does."""

    __slots__ = ()


def command_line(*arguments: str, options: str = "") -> str:
    """Quote the arguments, and add `options`, which are already quoted. A `Name` with a leading dash follows `--`."""
    words, escaped = ["relay"], []
    for argument in arguments:
        if isinstance(argument, Name) and argument.startswith("-"):
            escaped = ["--", argument]
        else:
            words.append(argument)
    return " ".join(filter(None, (shlex.join(words), options, shlex.join(escaped))))
