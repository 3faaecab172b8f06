"""Svix's transformation routes."""

from tests.svix.deliveries import URL

CODE = "function handler(w) { w.payload = [w.eventType, w.env.A]; return w; }"


def test_sdk_manages_a_transformation(sdk, svix, api, app):
    endpoint = svix.endpoint.create(app, sdk.api.EndpointIn(url=URL)).id
    path = f"/app/{app}/endpoint/{endpoint}/transformation"
    if sdk.generation == 1:
        get, patch = svix.endpoint.transformation_get, svix.endpoint.patch_transformation
    else:
        get, patch = svix.endpoint.transformation.get, svix.endpoint.transformation.patch

    patch(app, endpoint, sdk.api.EndpointTransformationPatch(code=CODE))
    assert (get(app, endpoint).code, get(app, endpoint).enabled) == (CODE, False)
    api.patch(path, json={"enabled": True, "variables": {"A": "1"}}).raise_for_status()
    assert get(app, endpoint).enabled
    simulated = api.post(f"{path}/simulate", json={"code": CODE, "eventType": "a.b", "payload": {}})
    assert simulated.json() == {"url": URL, "method": "POST", "payload": '["a.b","1"]', "cancel": False}
    patch(app, endpoint, sdk.api.EndpointTransformationPatch(code=None))
    assert get(app, endpoint).code is None


def test_customer_cannot_read_or_change_the_organizations_script(server, organization, api, app):
    settings = {"portal": {"transformations": True}}
    organization.native.patch(f"/tenants/{organization.id}", json=settings).raise_for_status()
    endpoint = api.post(f"/app/{app}/endpoint", json={"url": URL}).json()["id"]
    path = f"/app/{app}/endpoint/{endpoint}/transformation"
    api.patch(path, json={"code": CODE, "enabled": True, "variables": {"A": "1"}}).raise_for_status()

    portal = server.client(organization.portal_token(app))
    assert portal.get(path).json().items() >= {"code": None, "enabled": True, "variables": {}}.items()
    for change in ({"code": None}, {"code": CODE}, {"enabled": False}, {"variables": None}):
        assert portal.patch(path, json=change).status_code == 403
    assert portal.post(f"{path}/simulate", json={"code": CODE, "eventType": "a", "payload": {}}).status_code == 403
    reader = server.client(server.create_key(organization.id, "read"))
    assert reader.get(path).json()["variables"] == {"A": "***"}
