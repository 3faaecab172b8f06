"""Recognize the codes of AWS regions, which become parts of hostnames."""

import re

# A looser pattern would admit s3-us-west-2, under which anyone can get a hostname by creating a bucket.
_REGION = re.compile(r"(?:[a-z]{2}|us-gov|us-iso[bf]?|eu-isoe|eusc-[a-z]{2})-[a-z]{1,16}-[0-9]{1,3}")


def is_aws_region(region: str) -> bool:
    return _REGION.fullmatch(region) is not None
