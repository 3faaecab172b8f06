"""Follow a rotated login, which is the user and password of a connection string.

Nothing else in the string changes while a process runs, so that all of its connections reach the same database.
"""

from collections.abc import Mapping
from pathlib import Path

from relay.domain.auth.secret import Secret
from relay.domain.files.text import InvalidFile
from relay.settings.conninfo.libpq import with_defaults
from relay.settings.conninfo.syntax import InvalidConninfo, split
from relay.settings.files import read_lines


class LoginUnreadable(Exception):
    """The login's file is missing or invalid. The message contains no secret."""


class ConnectionString(Secret):
    """A connection string with libpq's defaults from `environ`. `file` is the file that it came from, if any."""

    __slots__ = ("_environ", "_file", "_given", "rotated_login")

    def __init__(self, text: str, environ: Mapping[str, str] | None = None, file: Path | None = None) -> None:
        super().__init__(text if environ is None else with_defaults(text, environ))
        self._given = text
        self._environ = environ or {}
        self._file = file
        self.rotated_login: Mapping[str, str] = {}
        """The last result of `read_login` that the server accepted. It overrides the string's own parameters."""

    def read_login(self) -> dict[str, str]:
        """Read the user and password again from the string's file and the service file. Raise `LoginUnreadable`."""
        try:
            parameters = split(with_defaults(self._read_text(), self._environ))
        except OSError as error:
            raise LoginUnreadable(f"{self._file} cannot be read: {error.strerror}") from error
        except InvalidFile, InvalidConninfo:
            raise LoginUnreadable(f"{self._file or 'the service file'} gives no valid connection string") from None
        return {name: parameters[name] for name in ("user", "password") if name in parameters}

    def _read_text(self) -> str:
        # A second read of a pipe or a terminal could block forever.
        if self._file is None or self._file.is_fifo() or self._file.is_char_device():
            return self._given
        return read_lines(self._file).strip()
