"""The types with which mypy checks the commands' use of API responses."""

from scripts.generate_responses import TARGET, generate
from scripts.generate_typescript import client_document


def test_the_types_match_the_openapi_document():
    assert generate(client_document()) == TARGET.read_text(encoding="utf-8"), "run `make reference`"
