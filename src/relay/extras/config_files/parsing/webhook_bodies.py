"""Find the schemas of an OpenAPI document's webhooks, so that two documents can be compared in place.

Unlike an import, this copies and stores nothing, so it keeps a webhook whatever its key, size or media type.
"""

from collections.abc import Container
from dataclasses import dataclass, field
from typing import Any

from relay.domain.files.text import InvalidFile
from relay.domain.schemas.references import DocumentReferences
from relay.domain.schemas.subschemas import children
from relay.domain.schemas.type_names import named_types
from relay.extras.config_files.parsing import openapi
from relay.extras.config_files.parsing.openapi import UnreadablePart
from relay.extras.config_files.parsing.yaml_text import Document


@dataclass(frozen=True, slots=True)
class Body:
    """The schema of one operation's body in one media type."""

    method: str
    media_type: str
    schema: object

    @property
    def is_json(self) -> bool:
        return "json" in self.media_type.lower()


@dataclass(slots=True)
class Webhook:
    """A webhook's bodies, and the errors of the parts that Relay cannot read."""

    bodies: list[Body] = field(default_factory=list)
    errors: list[UnreadablePart] = field(default_factory=list)
    is_deprecated: bool = False

    @property
    def unreadable_parts(self) -> list[object]:
        return [error.part for error in self.errors]

    def successor_of(self, old: Body) -> Body | None:
        """Return the body that replaces an older document's. Any JSON media type can replace another."""
        fitting = [each for each in self.bodies if each.media_type == old.media_type or (each.is_json and old.is_json)]
        return min(
            fitting, key=lambda each: (each.method != old.method, each.media_type != old.media_type), default=None
        )


class Webhooks:
    """A document's webhooks, by event type. `known` has the older document's types, whose names stay."""

    def __init__(self, document: Document, known: Container[str] = ()) -> None:
        self._document: dict[str, Any] = document.value
        self.references = DocumentReferences(document.value)
        sections = openapi.webhook_sections(document)
        self._line_of = {key: document.line((section, key)) or 1 for key, section in sections.items()}
        self._by_key = {}
        for key, section in sections.items():
            item = document.value[section][key]
            if isinstance(item, dict) or not key.startswith("x-"):  # Skip an extension such as `x-sdk-exclude: true`.
                self._by_key[key] = self._read(item)
        listed = {key: self._listed_types(webhook) for key, webhook in self._by_key.items()}
        names = openapi.type_names(listed, known, self._line_of)
        self.by_type = {names[key]: webhook for key, webhook in self._by_key.items()}

    def _read(self, given: object) -> Webhook:
        webhook = Webhook()
        try:
            item = openapi.resolve(self._document, given)
        except UnreadablePart as error:
            return Webhook(errors=[error])
        methods = [method for method in openapi.METHODS if method in item]
        if not methods:
            webhook.errors.append(UnreadablePart("This webhook has no operation. Add `post`.", item))
        for method in methods:
            try:
                operation = openapi.resolve(self._document, item[method])
                if method == methods[0]:
                    webhook.is_deprecated = operation.get("deprecated") is True
                content = self._content(operation)
            except UnreadablePart as error:
                webhook.errors.append(error)
                continue
            for media_type, media in content.items():
                self._add_body(webhook, method, media_type, media)
        return webhook

    def _content(self, operation: dict[str, Any]) -> dict[str, Any]:
        """Return an operation's body by media type. Swagger 2 has it as a parameter."""
        parameters = operation.get("parameters")
        for parameter in parameters if isinstance(parameters, list) else ():
            if isinstance(parameter, dict) and parameter.get("in") == "body":
                return {"application/json": parameter}
        body = openapi.resolve(self._document, operation.get("requestBody", {}))
        return openapi.resolve(self._document, body.get("content", {}))

    def _add_body(self, webhook: Webhook, method: str, media_type: str, media: object) -> None:
        try:
            schema = openapi.resolve(self._document, media).get("schema")
        except UnreadablePart as error:
            webhook.errors.append(error)
            return
        if isinstance(schema, dict | bool):
            self.references.add(schema)
            webhook.bodies.append(Body(method, media_type, schema))
        elif schema is not None:
            webhook.errors.append(UnreadablePart("Its schema is not an object. Check the document.", schema))

    def _listed_types(self, webhook: Webhook) -> list[str]:
        schema = next((body.schema for body in webhook.bodies if body.is_json), None)
        return named_types(schema, "type", self.references)

    def require_bundled(self) -> None:
        """Raise `InvalidFile` if a webhook needs a neighboring file, in which a change would pass unseen."""
        seen: set[int] = set()
        for key, webhook in self._by_key.items():
            for reference in [*webhook.unreadable_parts, *self._missing_references(webhook, seen)]:
                path = reference.partition("#")[0] if isinstance(reference, str) else ""
                if path and ":" not in path:
                    raise InvalidFile(
                        f"{key} needs {reference}. Bundle the document into one file.", self._line_of[key]
                    )

    def _missing_references(self, webhook: Webhook, seen: set[int]) -> list[object]:
        """Return the references without a target in the schemas that are not yet `seen`, and add those to it."""
        missing = []
        waiting = [body.schema for body in webhook.bodies]
        while waiting:
            schema = waiting.pop()
            if isinstance(schema, dict) and id(schema) not in seen:
                seen.add(id(schema))
                targets = self.references.targets(schema)
                missing += [schema[keyword] for keyword, target in targets.items() if target is None]
                waiting += targets.values()
                waiting += [child.schema for child in children("", schema) if child.in_place is not None]
        return missing
