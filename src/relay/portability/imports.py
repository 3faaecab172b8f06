"""Import a library when it is first used, so that processes that never use it do not pay for it."""

import sys
from importlib import import_module
from importlib.util import find_spec


def require_module(name: str) -> None:
    """Raise `ModuleNotFoundError` unless a module is installed. The module is not imported."""
    if name not in sys.modules and find_spec(name) is None:
        raise ModuleNotFoundError(f"No module named {name!r}", name=name)


def block_import(name: str) -> None:
    """Make importing a module raise `ImportError`, unless it is already loaded."""
    sys.modules.setdefault(name, None)  # type: ignore[arg-type]  # The import system gives None this meaning.


class LazyModule:
    """A stand-in that imports a module when an attribute is first read. A missing module is reported at once.

    Import the module itself under `if TYPE_CHECKING`. Unlike `importlib.util.LazyLoader`, this is thread-safe.
    """

    def __init__(self, name: str) -> None:
        require_module(name)
        self.__name = name

    def __getattr__(self, attribute: str) -> object:
        return getattr(import_module(self.__name), attribute)
