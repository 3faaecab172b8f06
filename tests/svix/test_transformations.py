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
