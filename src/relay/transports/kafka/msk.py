"""Build the bearer token with which Amazon MSK checks an IAM identity."""

from base64 import urlsafe_b64encode
from urllib.parse import urlencode

from relay.domain.auth.secret import Secret
from relay.transports.aws.resources import Resource
from relay.transports.aws.sigv4 import AccessKey, Signer
from relay.transports.kafka.url import KafkaUrl

TOKEN_SECONDS = 900


def msk_resource(url: KafkaUrl) -> Resource:
    """Describe the topic for Relay's AWS code, which needs its region to assume a role."""
    if (region := url.region or url.msk_region) is None:
        raise ValueError("the URL names no AWS region")
    return Resource("kafka", region, "", url.topic)


def msk_token(key: AccessKey, region: str, timestamp: int, user_agent: str) -> Secret:
    """Return a signed URL in Base64. The broker verifies its signature, and Relay never requests it."""
    host = f"kafka.{region}.amazonaws.com"
    signer = Signer(key, service="kafka-cluster", region=region, host=host)
    query = signer.sign_query({"Action": "kafka-cluster:Connect"}, timestamp, seconds=TOKEN_SECONDS)
    url = f"https://{host}/?{query}&{urlencode({'User-Agent': user_agent})}"
    return Secret(urlsafe_b64encode(url.encode()).decode().rstrip("="))
