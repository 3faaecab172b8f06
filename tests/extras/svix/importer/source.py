"""A Svix organization in memory, for the states that Relay's own API cannot serve as a source."""

import asyncio
import secrets
from datetime import UTC, datetime

import httpx

from relay.domain.svix import ids
from relay.extras.svix.importer.client import PREFIX, Server, SvixClient
from relay.extras.svix.importer.copies import Options
from relay.extras.svix.importer.importer import Importer
from tests.extras.svix.api.deliveries import SECRET, URL

CREATED_AT = "2021-03-04T05:06:07Z"
PAGE_SIZE = 2


class Source:
    """`items` has the resources by path. `responses` replaces the response for a path."""

    def __init__(self):
        self.items, self.responses = {}, {}
        self.rotate_token()

    def rotate_token(self):
        self.token = secrets.token_hex()

    def add(self, collection, key, /, **fields):
        self.items[path := f"{collection}/{key}"] = {"id": key, "createdAt": CREATED_AT}
        self.change(path, **fields)
        return path

    def add_application(self, uid="ada"):
        return self.add("/app", ids.encode_number("app_", secrets.randbits(160)), name="Ada", uid=uid)

    def add_endpoint(self, application, **fields):
        defaults = {"url": URL, "key": SECRET, "headers": {}, "sensitive": []}
        return self.add(f"{application}/endpoint", ids.encode_number("ep_", secrets.randbits(160)), **defaults | fields)

    def change(self, path, **fields):
        self.items[path] |= {**fields, "updatedAt": datetime.now(UTC).isoformat()}

    def delete(self, path):
        self.items = {each: item for each, item in self.items.items() if not each.startswith(path)}

    def paths(self, collection):
        return [path for path in self.items if path.rpartition("/")[0] == collection]

    def import_into(self, organization, **options):
        """Run an import, and return its report."""
        server = Server("Svix", "http://127.0.0.1", self.token, "SVIX_AUTH_TOKEN")
        relay = Server("Relay", organization.server.url, organization.key, "RELAY_API_KEY")
        with httpx.Client(base_url=server.api_url, transport=httpx.MockTransport(self._respond)) as http:
            clients = SvixClient(server, http, print), SvixClient(relay, organization.api, print)
            importer = Importer(*clients, Options(**options))
            with asyncio.Runner(loop_factory=asyncio.new_event_loop) as runner:
                runner.run(importer.run())
        return importer.report.document()

    def _respond(self, request):
        path = request.url.path.removeprefix(PREFIX)
        parent, _, last = path.rpartition("/")
        if path in self.responses:
            return self.responses[path]
        if last in ("event-type", "app", "endpoint"):
            items, start = [self.items[each] for each in self.paths(path)], int(request.url.params.get("iterator", 0))
            end = start + PAGE_SIZE
            document = {"data": items[start:end], "iterator": str(end), "done": end >= len(items)}
        elif last == "transformation":
            document = self.items[parent].get(last)
        else:
            document = self.items.get(parent if last in ("secret", "headers") else path)
        return httpx.Response(200 if document else 404, json=document)
