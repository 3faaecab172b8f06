"""Build the hostnames of AWS services. The tests compare every name with botocore's."""

from typing import NamedTuple

from relay.domain.egress.aws_regions import is_aws_region

INVALID_REGION = "the region is invalid; use a code such as eu-west-1"


class Partition(NamedTuple):
    """A group of regions with its own accounts and domains."""

    name: str
    domain: str
    dual_stack_domain: str


class HostVariant(NamedTuple):
    """The choice of hosts that use FIPS 140 cryptography, that also have IPv6 addresses, or both."""

    fips: bool = False
    dual_stack: bool = False


STANDARD_HOSTS = HostVariant()

_COMMERCIAL = Partition("aws", "amazonaws.com", "api.aws")
_BY_PREFIX = {
    "cn-": Partition("aws-cn", "amazonaws.com.cn", "api.amazonwebservices.com.cn"),
    "eusc-": Partition("aws-eusc", "amazonaws.eu", "api.amazonwebservices.eu"),
    "us-gov-": Partition("aws-us-gov", "amazonaws.com", "api.aws"),
    "us-iso-": Partition("aws-iso", "c2s.ic.gov", "api.aws.ic.gov"),
    "us-isob-": Partition("aws-iso-b", "sc2s.sgov.gov", "api.aws.scloud"),
    "eu-isoe-": Partition("aws-iso-e", "cloud.adc-e.uk", "api.cloud-aws.adc-e.uk"),
    "us-isof-": Partition("aws-iso-f", "csp.hci.ic.gov", "api.aws.hci.ic.gov"),
}
DOMAINS = sorted({partition.domain for partition in (_COMMERCIAL, *_BY_PREFIX.values())})

_ENABLED_BY_DEFAULT = frozenset({
    "ap-northeast-1", "ap-northeast-2", "ap-northeast-3", "ap-south-1", "ap-southeast-1", "ap-southeast-2",
    "ca-central-1", "eu-central-1", "eu-north-1", "eu-west-1", "eu-west-2", "eu-west-3", "sa-east-1", "us-east-1",
    "us-east-2", "us-west-1", "us-west-2",
})  # fmt: skip
"""The commercial regions that every account has. An account must opt in to each region that opened after March 2019."""


def partition_of(region: str) -> Partition:
    for prefix, partition in _BY_PREFIX.items():
        if region.startswith(prefix):
            return partition
    return _COMMERCIAL


def regional_origin(subdomain: str, region: str, variant: HostVariant = STANDARD_HOSTS) -> str:
    """Return the origin for a subdomain such as `sqs` or `BUCKET.s3`. Raises `ValueError` unless AWS has the region."""
    if not is_aws_region(region):
        raise ValueError(INVALID_REGION)
    service, partition = subdomain.rpartition(".")[2], partition_of(region)
    if variant.fips and not _is_always_fips(service, partition, variant):
        subdomain += "-fips"
    if not variant.dual_stack:
        return f"https://{subdomain}.{region}.{partition.domain}"
    if service == "s3":
        return f"https://{subdomain}.dualstack.{region}.{partition.domain}"
    return f"https://{subdomain}.{region}.{partition.dual_stack_domain}"


def _is_always_fips(service: str, partition: Partition, variant: HostVariant) -> bool:
    """Return whether the service's standard host already uses FIPS, so that its name has no `-fips`."""
    services = ("events",) if variant.dual_stack else ("events", "sns", "sqs", "sts")
    return partition.name == "aws-us-gov" and service in services


def sts_region(region: str, preferred: str | None) -> str:
    """Choose where to assume a role for a resource in `region`.

    Credentials from any regional STS host work in the whole partition. But an opt-in region's host rejects the call
    unless both Relay's account and the role's have enabled that region.
    """
    partition = partition_of(region)
    if preferred is not None and partition_of(preferred) is partition:
        return preferred
    return "us-east-1" if partition is _COMMERCIAL and region not in _ENABLED_BY_DEFAULT else region
