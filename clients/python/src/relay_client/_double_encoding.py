"""Warn about a payload that was serialized twice. It is still sent, because a receiver may expect the string."""

import json
import logging
import re
from functools import lru_cache

ENCODED_TWICE = "is a JSON string that contains JSON, so endpoints get a string. Serialize it only once."

# The forwarder reads rows that are already in an envelope.
_STRING_START = re.compile(rb'(?:\{"type":"[^"]*","timestamp":"[^"]*","data":)?\s*(?="(?: |\\[nrt]){0,100}[\[{])')

log = logging.getLogger("relay_client")
_decoder = json.JSONDecoder(parse_int=str)


def warn_if_encoded_twice(event_type: str, body: bytes) -> None:
    start = _STRING_START.match(body)
    if start and _contains_json(body[start.end() :]):
        _warn_once(str(event_type))


def _contains_json(string: bytes) -> bool:
    try:
        _decoder.decode(_decoder.raw_decode(string.decode())[0])
    except ValueError, RecursionError:
        return False
    return True


@lru_cache(maxsize=1024)
def _warn_once(event_type: str) -> None:
    # `warnings.warn` would raise in a program that treats warnings as errors.
    log.warning("The payload of an event of type %r %s", event_type, ENCODED_TWICE)
