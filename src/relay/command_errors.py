"""Exit codes and the exception that commands raise on failure."""

DONE, FAILED, WRONG_USAGE = 0, 1, 2

INTERRUPTED = 130
"""The shell's conventional exit code for Ctrl-C."""


class CommandFailed(Exception):
    """A command failed. The message is printed to stderr. Each line states one error and how to fix it."""

    def __init__(self, text: str, exit_code: int = FAILED) -> None:
        super().__init__(text)
        self.exit_code = exit_code
