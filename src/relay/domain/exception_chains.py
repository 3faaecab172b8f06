"""Follow a chain of exceptions."""


def causes(error: BaseException | None) -> list[BaseException]:
    """Return an exception and its causes, outermost first.

    A chain can be circular, because an asyncio stream raises the same exception again while its wrapper is handled.
    """
    found: dict[int, BaseException] = {}
    while error is not None and id(error) not in found:
        found[id(error)] = error
        error = error.__cause__ or error.__context__
    return list(found.values())
