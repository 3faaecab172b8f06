"""The warning about sending a type's catalog example to an endpoint whose channels the type does not document."""

OTHER_VERSION = (
    "If this endpoint's channels are payload versions, a type that documents none of them may send another version's "
    "example, which a correct receiver can reject."
)
