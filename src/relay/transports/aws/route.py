"""Decide which AWS servers an endpoint's calls go to, and under whose identity."""

from dataclasses import dataclass

from relay.domain.endpoints.config import TlsOptions
from relay.transports.aws.credentials import AwsCredentials
from relay.transports.aws.hosts import regional_origin, sts_region
from relay.transports.aws.resources import Resource
from relay.transports.interface import Platforms


@dataclass(frozen=True, slots=True)
class Server:
    """One service in one region, and the options for connecting to it."""

    origin: str
    service: str
    region: str
    tls: TlsOptions | None = None
    public_only: bool = False


@dataclass(frozen=True, slots=True)
class Route:
    """An endpoint's resource and credentials, with the settings of its tenant and installation."""

    resource: Resource
    credentials: AwsCredentials
    platforms: Platforms
    tenant: str
    external_id: str | None
    tls: TlsOptions | None = None
    public_only: bool = False

    @property
    def server(self) -> Server:
        resource = self.resource
        origin = self._custom_origin or regional_origin(resource.subdomain, resource.region, self.platforms.aws_hosts)
        return Server(origin, resource.service, resource.region, self.tls, self.public_only)

    @property
    def sts_server(self) -> Server:
        """The server that issues a role's credentials. Relay calls it as itself, so no endpoint option applies."""
        platforms = self.platforms
        region = sts_region(self.resource.region, platforms.aws_sts_region)
        return Server(platforms.aws_url or regional_origin("sts", region, platforms.aws_hosts), "sts", region)

    @property
    def bucket_path(self) -> str:
        """The prefix of an S3 object's path: `/<bucket>/`, or only `/` if the hostname names the bucket."""
        is_in_hostname = self._custom_origin is None and self.resource.subdomain != self.resource.service
        return "/" if is_in_hostname else f"/{self.resource.name}/"

    @property
    def _custom_origin(self) -> str | None:
        """The URL that replaces AWS's own servers, if the endpoint or the installation sets one."""
        url = self.credentials.endpoint_url or self.platforms.aws_url
        return url and url.strip().rstrip("/")
