"""Recognize the scripts whose output can contain a secret.

A string in the code counts as a secret if the name that it is assigned to, or its own form, suggests a credential. The
same rule applies to headers. A secret that is made of words and has an ordinary name is not recognized.
"""

import re

from relay.domain.delivery.headers import is_credential
from relay.domain.egress.masking import mask_tokens
from relay.domain.transformations.script import Script

# The left side of an assignment or property: `token =`, `token:` or `["token"] =`.
_NAME = r"""(?<![\w$-])(?P<name_quote>["']?)(?P<name>[\w$-]+)(?P=name_quote)\]?\s*[:=](?!=)\s*"""
# A string literal. An unclosed one matches up to the end of its line, because failing to match takes quadratic time.
_STRING = r"""(?P<quote>["'`])(?P<text>(?:\\.|[^\\\n])*?)(?:(?P=quote)|\\?(?=\n|\Z))"""
# A name, a string, or both. A name also matches alone, so that one in quotes is not taken for a value.
_ASSIGNMENT = re.compile(rf"""(?:{_NAME}|(?=["'`]))(?:{_STRING})?""")
# A `${...}` in a template literal.
_PLACEHOLDER = re.compile(r"\$\{[^{}]*\}")
_MIN_LENGTH = 7
"""A shorter string, such as `Bearer`, is usually only the start of a computed value."""


def has_secrets(script: Script) -> bool:
    return bool(script.variables) or code_has_secret(script.code)


def code_has_secret(code: str) -> bool:
    for assignment in _ASSIGNMENT.finditer(code):
        name, text = assignment["name"] or "", assignment["text"]
        if text and _is_secret(name, text):
            return True
    return False


def _is_secret(name: str, text: str) -> bool:
    text = _PLACEHOLDER.sub("", text).strip()
    if len(text) < _MIN_LENGTH:
        return False
    # Treat each word as a query string. If masking changes it, it holds a credential, such as `token=...` in a URL.
    queries = [f"?{word}" for word in text.split()]
    return is_credential(name, text) or any(mask_tokens(query) != query for query in queries)
