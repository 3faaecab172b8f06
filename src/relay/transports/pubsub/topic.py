"""Parse a Pub/Sub endpoint's URL."""

from __future__ import annotations

import re
from typing import NamedTuple
from urllib.parse import quote

URL_FORMAT = "pubsub://PROJECT/TOPIC"

_URL = re.compile(r"(?i:pubsub)://([^/?]*)/([^/?]*)(?:\?region=(.*))?", re.ASCII)
_PROJECT = re.compile(r"[a-z0-9][a-z0-9-]{0,62}")
_NAME = re.compile(r"(?!goog)[A-Za-z][A-Za-z0-9_.~+%-]{2,254}")
# A region becomes part of the hostname that receives the token, so it must not contain a dot or a slash.
_REGION = re.compile(r"[a-z]{2,20}-[a-z]{2,20}[0-9]{1,3}")


class Topic(NamedTuple):
    """A topic, and the region to publish in. Without a region, Google chooses one for each request."""

    project: str
    name: str
    region: str | None

    @property
    def url(self) -> str:
        return f"pubsub://{self.project}/{self.name}" + (f"?region={self.region}" if self.region else "")

    @property
    def origin(self) -> str:
        return f"https://{self.region}-pubsub.googleapis.com" if self.region else "https://pubsub.googleapis.com"

    @property
    def publish_path(self) -> str:
        return f"/v1/projects/{self.project}/topics/{quote(self.name)}:publish"


def parse_topic(url: str) -> Topic:
    """Return the URL's topic, or raise `ValueError`. The message never quotes the URL, which may hold a secret."""
    match = _URL.fullmatch(url.strip())
    if match is None:
        raise ValueError(f"the URL must have the form {URL_FORMAT}, optionally with ?region=REGION")
    topic = Topic(*match.groups())
    if not _PROJECT.fullmatch(topic.project):
        raise ValueError("the project must have only lowercase letters, digits and hyphens; use its ID or its number")
    if not _NAME.fullmatch(topic.name):
        raise ValueError("the topic must have 3 to 255 letters, digits or -_.~+%, and start with a letter but not goog")
    if topic.region is not None and not _REGION.fullmatch(topic.region):
        raise ValueError("the region is invalid; use a name such as europe-west1")
    return topic
