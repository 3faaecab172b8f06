// Stores each subscription as a customer's endpoint in Relay. The endpoint's name is the subscription's ID.
import { readFileSync } from "node:fs";
import { EventsError } from "@modelcontextprotocol/server/ext/events";
import { EVENT_TYPES } from "./product.mjs";

const { RELAY_URL = "http://127.0.0.1:8080", RELAY_API_KEY } = process.env;
if (!RELAY_API_KEY) throw new Error("Set RELAY_API_KEY to your organization's admin key.");
const API_URL = `${RELAY_URL.replace(/\/$/, "")}/v1`;

// These override the organization's endpoint defaults.
const OPTIONS = {
  description: "MCP Events subscription",
  transformation: { code: readFileSync(new URL("transformation.js", import.meta.url), "utf8") },
  method: "POST",
  signature: "standard",
  ack: "response",
  success_statuses: [],
  ordering: "none",
  latest_only: false,
  delay_seconds: null,
  retry: { max_attempts: 5, base_seconds: 20, max_seconds: 160, window_seconds: 600 },
  retry_on: "transient", // A 410 or a 413 is not retried.
  when_disabled: "hold", // A 410 also disables the endpoint. Its other events wait for resumeAfterGone.
  disable_after_seconds: null,
  max_age_seconds: 3600,
};

async function call(tenant, method, path, body) {
  const headers = { Authorization: `Bearer ${RELAY_API_KEY}`, "Content-Type": "application/json" };
  if (tenant) headers["Relay-Tenant"] = tenant;
  const signal = AbortSignal.timeout(30_000);
  const response = await fetch(`${API_URL}/${path}`, { method, headers, signal, body: JSON.stringify(body) });
  if (method === "DELETE" && [204, 404].includes(response.status)) return response.ok;
  const result = await response.json();
  if (response.ok) return result;

  // The SDK sends an error's message to the agent, so Relay's details go only to the log.
  console.error(method, path, result);
  if (result.code === "url_refused") throw new EventsError("invalidParams", "This callback URL is not allowed.");
  if (result.code === "limit_reached") {
    throw new EventsError("resourceExhausted", "You have too many subscriptions.", { limit: "subscriptions" });
  }
  throw new Error(`The subscription store returned ${response.status}.`);
}

/** Yield the subscriptions' endpoints of one customer, or of all customers if `tenant` is null. */
export async function* listEndpoints(tenant, search = OPTIONS.description) {
  const query = new URLSearchParams({ search, limit: 100 });
  if (tenant === null) query.set("tenant", "*");
  while (true) {
    const page = await call(tenant, "GET", `endpoints?${query}`);
    yield* page.data.filter((endpoint) => endpoint.metadata.mcp);
    if (!page.next_cursor) return;
    query.set("cursor", page.next_cursor);
  }
}

export const subscriptionOf = (endpoint) => ({ ...JSON.parse(endpoint.metadata.mcp), id: endpoint.name });
export const removeEndpoint = (endpoint) => call(endpoint.tenant, "DELETE", `endpoints/${endpoint.id}`);

/** Resume an endpoint that a 410 disabled. In MCP, that status rejects only one event. */
export async function resumeAfterGone(endpoint) {
  // The reason's wording can change, so match only the status code.
  if (endpoint.state === "disabled" && /\b410\b/.test(endpoint.state_reason)) {
    await call(endpoint.tenant, "POST", `endpoints/${endpoint.id}/resume`);
  }
}

/** Return the SDK's subscription store for one customer. It cannot reach another customer's endpoints. */
export function relayStore(tenant) {
  async function find(id) {
    for await (const endpoint of listEndpoints(tenant, id)) {
      if (endpoint.name === id) return endpoint;
    }
  }

  async function read(endpoint) {
    const { secret } = await call(tenant, "GET", `endpoints/${endpoint.id}/secret`);
    return { ...subscriptionOf(endpoint), url: endpoint.url, secret };
  }

  return {
    async get(id) {
      const endpoint = await find(id);
      return endpoint && read(endpoint);
    },

    // Metadata is not encrypted, so the URL and the secrets stay out of it.
    async put({ id, url, secret, previousSecret, ...subscription }) {
      const metadata = { mcp: JSON.stringify({ ...subscription, customer: tenant }) };
      // The SDK passes the arguments as they were sent, with undeclared fields and without defaults.
      const data = EVENT_TYPES[subscription.name].inputSchema?.parse(subscription.arguments) ?? {};
      // With the expiry in the filter, Relay enforces it even while this server is down.
      const filter = { data, time: { $lt: new Date(subscription.expiresAt).toISOString() } };
      const endpoint = await find(id);
      if (endpoint) {
        await call(tenant, "POST", `endpoints/${endpoint.id}/rotate-secret`, { secret, overlap_seconds: 300 });
        await call(tenant, "PATCH", `endpoints/${endpoint.id}`, { ...OPTIONS, filter, metadata });
      } else {
        const headers = { "X-MCP-Subscription-Id": id };
        const fields = { name: id, url, secret, headers, event_types: [subscription.name], filter, metadata };
        await call(tenant, "POST", "endpoints", { ...OPTIONS, ...fields });
      }
    },

    async delete(id) {
      const endpoint = await find(id);
      return endpoint ? removeEndpoint(endpoint) : false;
    },

    async *listByName(name) {
      for await (const endpoint of listEndpoints(tenant)) {
        if (endpoint.event_types.includes(name)) yield read(endpoint);
      }
    },
  };
}
