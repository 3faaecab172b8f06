"""The TypeScript client's generated types match the API."""

from scripts.generate_typescript import SCHEMA, client_document, is_current


def test_types_are_current_and_drift_is_detected():
    text, document = SCHEMA.read_text(encoding="utf-8"), client_document()
    assert is_current(text, document), "run `make reference`"

    assert not is_current(text.replace("receipt_id", "receipt"), document)
    del document["components"]["schemas"]["EventAccepted"]["properties"]["event_id"]
    assert not is_current(text, document)
