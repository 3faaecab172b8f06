"""Where the image and the Compose file keep their data, and who owns it. A change would strand an existing volume."""

import re
from collections.abc import Iterator

import yaml

from tests.released.interface import checkout
from tests.released.interface.facts import Fact
from tests.released.interface.instance import Relay

_IMAGE = {"user": r"^USER (\S+)", "working directory": r"^WORKDIR (\S+)", "data": r"\bRELAY_DATA_DIR=(\S+)"}


def collect(_: Relay) -> Iterator[Fact]:
    dockerfile = (checkout.root() / "Dockerfile").read_text()
    for name, pattern in _IMAGE.items():
        yield f"image {name}", re.findall(pattern, dockerfile, re.MULTILINE)[-1]
    project = yaml.safe_load((checkout.root() / "docker-compose.yml").read_text())
    yield "compose project", project.get("name")
    for name, service in project["services"].items():
        for mount in service.get("volumes", []):
            volume, path = mount.split(":")[:2]
            if volume in project["volumes"]:
                yield f"compose {name} volume {volume}", path
