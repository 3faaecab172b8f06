// Named methods for the most common routes. Bodies, filters and results use the API's own field names.
import { CALL_OPTIONS, type CallOptions, type KeyedOptions } from "./options.js";
import type { Body, Items, Query, Requester, Returns } from "./routes.js";
import { checkOptions } from "./unknown-options.js";

/** A method sets its own `path`, `query` and `body`, so they are not among its options. */
function checked(options?: CallOptions): CallOptions | undefined {
  checkOptions(options, CALL_OPTIONS);
  return options;
}

function keyed(options?: KeyedOptions): KeyedOptions | undefined {
  checkOptions(options, [...CALL_OPTIONS, "idempotencyKey"]);
  return options;
}

class Resource {
  // A private field keeps the client free of visible cycles, so that loggers can serialize it.
  readonly #relay: Requester;

  constructor(relay: Requester) {
    this.#relay = relay;
  }

  protected get relay(): Requester {
    return this.#relay;
  }
}

export class Customers extends Resource {
  /** Create or update a customer. Omitted fields keep their values. */
  put(uid: string, body: Body<"put_customer"> = {}, options?: CallOptions): Returns<"put_customer"> {
    return this.relay.request("PUT", "/v1/tenants/{id}", { ...checked(options), path: { id: uid }, body });
  }

  get(uid: string, options?: CallOptions): Returns<"get_tenant"> {
    return this.relay.request("GET", "/v1/tenants/{id}", { ...checked(options), path: { id: uid } });
  }

  list(query?: Omit<Query<"list_tenants">, "kind">, options?: CallOptions): Items<"list_tenants"> {
    return this.relay.paginate("/v1/tenants", { ...checked(options), query: { ...query, kind: "customer" } });
  }

  /** Delete a customer with its endpoints and events. */
  delete(uid: string, options?: CallOptions): Returns<"remove_tenant"> {
    return this.relay.request("DELETE", "/v1/tenants/{id}", { ...checked(options), path: { id: uid } });
  }
}

export class Endpoints extends Resource {
  create(body: Body<"create_endpoint">, options?: KeyedOptions): Returns<"create_endpoint"> {
    return this.relay.request("POST", "/v1/endpoints", { ...keyed(options), body });
  }

  get(id: string, options?: CallOptions): Returns<"get_endpoint"> {
    return this.relay.request("GET", "/v1/endpoints/{id}", { ...checked(options), path: { id } });
  }

  list(query?: Query<"list_endpoints">, options?: CallOptions): Items<"list_endpoints"> {
    return this.relay.paginate("/v1/endpoints", { ...checked(options), query });
  }

  /** List an endpoint's deliveries, newest first. */
  deliveries(id: string, query?: Query<"list_deliveries">, options?: CallOptions): Items<"list_deliveries"> {
    return this.relay.paginate("/v1/endpoints/{id}/deliveries", { ...checked(options), path: { id }, query });
  }

  /** Change an endpoint. Omitted fields keep their values. */
  update(id: string, body: Body<"change_endpoint">, options?: CallOptions): Returns<"change_endpoint"> {
    return this.relay.request("PATCH", "/v1/endpoints/{id}", { ...checked(options), path: { id }, body });
  }

  /** Try an update on recent events. Nothing is saved or sent. */
  preview(id: string, body: Body<"preview_endpoint">, options?: CallOptions): Returns<"preview_endpoint"> {
    return this.relay.request("POST", "/v1/endpoints/{id}/preview", { ...checked(options), path: { id }, body });
  }

  delete(id: string, options?: CallOptions): Returns<"remove_endpoint"> {
    return this.relay.request("DELETE", "/v1/endpoints/{id}", { ...checked(options), path: { id } });
  }

  pause(id: string, options?: CallOptions): Returns<"pause_endpoint"> {
    return this.relay.request("POST", "/v1/endpoints/{id}/pause", { ...checked(options), path: { id } });
  }

  disable(id: string, options?: CallOptions): Returns<"disable_endpoint"> {
    return this.relay.request("POST", "/v1/endpoints/{id}/disable", { ...checked(options), path: { id } });
  }

  resume(id: string, options?: CallOptions): Returns<"resume_endpoint"> {
    return this.relay.request("POST", "/v1/endpoints/{id}/resume", { ...checked(options), path: { id } });
  }

  /** Discard the events that the endpoint has skipped, and with `failed`, its other missing events. */
  dismiss(
    id: string,
    { failed, until, ...options }: Body<"dismiss_skipped_events"> & CallOptions = {},
  ): Returns<"dismiss_skipped_events"> {
    const body = { ...(failed === undefined ? {} : { failed }), ...(until === undefined ? {} : { until }) };
    return this.relay.request("POST", "/v1/endpoints/{id}/dismiss", { ...checked(options), path: { id }, body });
  }

  /** Send `relay.test`, or the catalog's example of `body.type`. */
  test(id: string, body: Body<"send_test_event"> = {}, options?: KeyedOptions): Returns<"send_test_event"> {
    return this.relay.request("POST", "/v1/endpoints/{id}/test", { ...keyed(options), path: { id }, body });
  }

  /** Run a script on a stored event or a sample. Nothing is saved or sent. */
  testTransformation(
    id: string,
    body: Body<"test_transformation">,
    options?: CallOptions,
  ): Returns<"test_transformation"> {
    return this.relay.request("POST", "/v1/endpoints/{id}/transformation/test", { ...checked(options), path: { id }, body });
  }

  secret(id: string, options?: CallOptions): Returns<"get_secret"> {
    return this.relay.request("GET", "/v1/endpoints/{id}/secret", { ...checked(options), path: { id } });
  }

  rotateSecret(id: string, body: Body<"rotate_secret"> = {}, options?: KeyedOptions): Returns<"rotate_secret"> {
    return this.relay.request("POST", "/v1/endpoints/{id}/rotate-secret", { ...keyed(options), path: { id }, body });
  }
}

export class EventTypes extends Resource {
  /** Create or replace a catalog entry. An omitted `payload_schema`, `deprecated` or `feature_flags` is kept. */
  put(type: string, body: Body<"put_event_type"> = {}, options?: CallOptions): Returns<"put_event_type"> {
    return this.relay.request("PUT", "/v1/event-types/{type}", { ...checked(options), path: { type }, body });
  }

  get(type: string, options?: CallOptions): Returns<"get_event_type"> {
    return this.relay.request("GET", "/v1/event-types/{type}", { ...checked(options), path: { type } });
  }

  list(query?: Query<"list_event_types">, options?: CallOptions): Items<"list_event_types"> {
    return this.relay.paginate("/v1/event-types", { ...checked(options), query });
  }

  delete(type: string, options?: CallOptions): Returns<"remove_event_type"> {
    return this.relay.request("DELETE", "/v1/event-types/{type}", { ...checked(options), path: { type } });
  }
}

export class PortalSessions extends Resource {
  create(
    customer: string,
    body: Body<"create_portal_session"> = {},
    options?: KeyedOptions,
  ): Returns<"create_portal_session"> {
    return this.relay.request("POST", "/v1/tenants/{id}/portal-sessions", { ...keyed(options), path: { id: customer }, body });
  }
}

export class Receipts extends Resource {
  get(id: string, options?: CallOptions): Returns<"get_receipt"> {
    return this.relay.request("GET", "/v1/receipts/{id}", { ...checked(options), path: { id } });
  }

  list(query?: Query<"list_receipts">, options?: CallOptions): Items<"list_receipts"> {
    return this.relay.paginate("/v1/receipts", { ...checked(options), query });
  }

  /** Acknowledge a delivery with its endpoint's `consume` key. With `manual`, an admin can acknowledge any delivery. */
  ack(id: string, body: Body<"acknowledge">, options?: CallOptions): Returns<"acknowledge"> {
    return this.relay.request("POST", "/v1/receipts/{id}/acks", { ...checked(options), path: { id }, body });
  }

  /** Cancel events, so that nobody can resend them. Over several calls, cancel the newest first. */
  cancel(body: Body<"cancel_receipts">, options?: CallOptions): Returns<"cancel_receipts"> {
    return this.relay.request("POST", "/v1/receipts/cancel", { ...checked(options), body });
  }

  uncancel(body: Body<"uncancel_receipts">, options?: CallOptions): Returns<"uncancel_receipts"> {
    return this.relay.request("POST", "/v1/receipts/uncancel", { ...checked(options), body });
  }
}

export class Sources extends Resource {
  create(body: Body<"create_source">, options?: KeyedOptions): Returns<"create_source"> {
    return this.relay.request("POST", "/v1/sources", { ...keyed(options), body });
  }

  get(id: string, options?: CallOptions): Returns<"get_source"> {
    return this.relay.request("GET", "/v1/sources/{id}", { ...checked(options), path: { id } });
  }

  list(query?: Query<"list_sources">, options?: CallOptions): Items<"list_sources"> {
    return this.relay.paginate("/v1/sources", { ...checked(options), query });
  }

  update(id: string, body: Body<"change_source">, options?: CallOptions): Returns<"change_source"> {
    return this.relay.request("PATCH", "/v1/sources/{id}", { ...checked(options), path: { id }, body });
  }

  delete(id: string, options?: CallOptions): Returns<"remove_source"> {
    return this.relay.request("DELETE", "/v1/sources/{id}", { ...checked(options), path: { id } });
  }

  /** Rotate the secret. For a vendor source, pass the vendor's new `secret`. */
  rotate(id: string, body: Body<"rotate_source"> = {}, options?: KeyedOptions): Returns<"rotate_source"> {
    return this.relay.request("POST", "/v1/sources/{id}/rotate", { ...keyed(options), path: { id }, body });
  }
}
