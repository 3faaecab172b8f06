"""The warning about sending a type's catalog example to an endpoint that has channels."""

OTHER_VERSION = (
    "This endpoint has channels, but an event type has only one example. If the channels are payload versions, "
    "the example may have another version's shape, and a correct receiver may reject it."
)
