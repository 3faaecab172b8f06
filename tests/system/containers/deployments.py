"""Relay on an engine, as one container or as the Compose stack."""

import ipaddress
import json
import random
from contextlib import suppress
from urllib.parse import urlencode

from tests.ops.dashboard import expressions
from tests.support.installation import WaitTimeout
from tests.system.containers.clones import recipe
from tests.system.containers.engine import USES_OWN_ENGINE, wait_until

DEPLOYMENT = "docs/operations/deployment.md"
# Prometheus must not scrape a Relay on the host. The images that are not named here get the project's name.
OVERRIDES = """
services:
  postgres: {ports: !reset []}
  init: {image: NAME-init}
  gateway: {image: NAME-gateway, ports: !override ["127.0.0.1::8080"]}
  dispatcher: {image: NAME-dispatcher, ports: !override ["127.0.0.1::9091"]}
  testkit: {image: NAME-testkit, ports: !override ["127.0.0.1::9099"]}
  prometheus: {ports: !override ["127.0.0.1::9090"], extra_hosts: !override ["host.docker.internal:127.0.0.1"]}
  grafana: {ports: !override ["127.0.0.1::3000"]}
"""
ONLY_TESTKIT_OVERRIDE = '  testkit: {image: NAME-testkit, ports: !override ["127.0.0.1::9099"]}\n'


class Deployment:
    """Containers whose names start with `name`. Leaving the block removes them, with their volumes and images."""

    def __init__(self, engine, clone):
        self.engine = engine
        self.clone = clone
        self.name = engine.new_name()
        self.variables = {}

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.engine.remove(self.name)

    def shell(self, script):
        """Run a script in the clone, and return its output. Every command must succeed, even before `&&`."""
        if "build" in script:
            self._tag_images_by_id()
        if not USES_OWN_ENGINE:  # The private engine reaches no registry.
            script = script.replace("--pull", "--pull=false").replace("compose pull", "compose pull --policy=missing")
        strict = script.replace(" && ", "; ").replace(" &&\n", "\n")
        return self.engine.run("sh", "-ec", strict, directory=self.clone.directory, variables=self.variables).stdout

    def _tag_images_by_id(self):
        """Give each image a second tag. Otherwise a rebuild would leave it without a name, and it would stay behind."""
        for image_id in set(self.engine.docker("image", "ls", "--quiet", f"{self.name}*").split()):
            self.engine.docker("tag", image_id, f"{self.name}:{image_id}")

    def recipe(self, page, first_words):
        return recipe(page, first_words, self.name)

    def api(self, path, body=None):
        return self.engine.json(self.url() + path, body, self.key())

    def send(self):
        return self.api("/v1/events", {"type": "order.paid"})["receipt_id"]

    def outcome(self, receipt):
        return wait_until("the receipt closes", lambda: self.api(f"/v1/receipts/{receipt}/wait?timeout=20")["outcome"])


class Container(Deployment):
    """The default image in one container."""

    def documented_run(self, image):
        """Return the manual's `docker run` command, for this image."""
        script = self.recipe(DEPLOYMENT, "docker run -d").replace("\\\n", "")
        (command,) = (line for line in script.splitlines() if line.startswith("docker run"))
        return f"{command.removesuffix(self.name)}{image}"

    def start(self, image, *options):
        """Start on the data volume, and wait until the gateway is ready."""
        volume = f"--volume={self.name}:/var/lib/relay"
        self.engine.docker("run", "--detach", f"--name={self.name}", "-p=127.0.0.1::8080", volume, *options, image)
        self.wait_until_ready()

    def wait_until_ready(self):
        wait_until("the gateway is ready", lambda: self.engine.request(f"{self.url()}/readyz")[0] == 200)

    def wait_until_healthy(self):
        wait_until("Docker reports health", lambda: self.state()["Health"]["Status"] == "healthy")

    def state(self):
        return self.engine.inspect(self.name)["State"]

    def kill(self):
        self.engine.docker("rm", "--force", self.name)

    def exec(self, *command):
        return self.engine.docker("exec", self.name, *command)

    def on_volume(self, image, script):
        """Run a script as root in the data volume."""
        options = ("--rm", f"--name={self.name}-shell", "--user=0", f"--volume={self.name}:/var/lib/relay")
        return self.engine.docker("run", *options, "--entrypoint=sh", image, "-ec", script)

    def url(self):
        return f"http://{self.engine.docker('port', self.name, '8080')}"

    def key(self):
        return self.exec("cat", "/var/lib/relay/api-key")


class Stack(Deployment):
    """The clone's Compose files, with their own project name, image tags, ports and subnet."""

    def __init__(self, engine, clone, *, production=False):
        super().__init__(engine, clone)
        files, overrides = ["docker-compose.yml"], OVERRIDES
        if production:
            files.append("ops/compose/production.yml")
            overrides = overrides.replace(ONLY_TESTKIT_OVERRIDE, "")
        overrides_file = clone.directory / f"{self.name}.yml"
        overrides_file.write_text(overrides.replace("NAME", self.name))
        self.variables = {
            "COMPOSE_PROJECT_NAME": self.name,
            "COMPOSE_FILE": ":".join([*files, overrides_file.name]),
            "RECEIVERS_SUBNET": _free_subnet(engine),
        }

    def up(self):
        self.shell(self.recipe(DEPLOYMENT, "docker compose up"))

    def compose(self, *arguments):
        result = self.engine.run(
            "docker", "compose", *arguments, directory=self.clone.directory, variables=self.variables
        )
        return result.stdout.strip()

    def url(self, service="gateway", port="8080"):
        return f"http://{self.engine.docker('port', f'{self.name}-{service}-1', port)}"

    def key(self):
        return self.engine.docker("exec", f"{self.name}-gateway-1", "cat", "/keys/api.key")

    def prometheus(self, path):
        return self.engine.json(f"{self.url('prometheus', '9090')}/api/v1/{path}")["data"]

    def loaded_alerts(self):
        """Return the name and the annotations of each alert that Prometheus has loaded."""
        alerts = []
        for group in self.prometheus("rules?type=alert")["groups"]:
            alerts += [(rule["name"], rule["annotations"]) for rule in group["rules"]]
        return alerts

    def wait_until_every_query_has_data(self, has_data):
        """Run the dashboard's queries with `has_data`. Keep sending events, because a rate needs two samples."""
        empty = {target.interpolated(installation="compose", rate_interval="1m") for target in expressions()}

        def all_have_data():
            self.send()
            empty.difference_update([query for query in empty if has_data(query)])
            return not empty

        with suppress(WaitTimeout):  # The assertion names the queries.
            wait_until("every query has data", all_have_data)
        assert not empty, empty

    def prometheus_has_data(self, query):
        return bool(self.prometheus(f"query?{urlencode({'query': query})}")["result"])


def _free_subnet(engine):
    taken = []
    for network in json.loads(engine.docker("network", "inspect", *engine.docker("network", "ls", "--quiet").split())):
        taken += [ipaddress.ip_network(config["Subnet"]) for config in network["IPAM"]["Config"] or ()]
    candidates = list(ipaddress.ip_network("10.231.0.0/16").subnets(new_prefix=24))
    random.shuffle(candidates)
    for candidate in candidates:
        if not any(candidate.overlaps(subnet) for subnet in taken):
            return str(candidate)
    raise AssertionError("The engine's networks use all of 10.231.0.0/16.")
