"""The route for setting up an IAM role."""

from relay.gateway.api.routing import ApiClient, Router
from relay.services.endpoints.credentials import aws
from relay.services.endpoints.credentials.aws import AwsIdentity

router = Router("endpoints")


@router.operation("get_aws_identity", "GET /aws-identity", aws.get_aws_identity.permission)
async def get_aws_identity(client: ApiClient) -> AwsIdentity:
    """Retrieve the trust policy for an IAM role. Create the role with it, then set `aws.role_arn` on an endpoint."""
    return await aws.get_aws_identity(client)
