// An MCP server for webhook subscriptions. The SDK validates them and verifies their URLs. Relay sends the events.
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { localhostOriginValidation, toNodeHandler } from "@modelcontextprotocol/node";
import { createMcpHandler, McpServer } from "@modelcontextprotocol/server";
import { EventsError, EventsExtension } from "@modelcontextprotocol/server/ext/events";
import { nodeWebhookSender } from "@modelcontextprotocol/server/ext/events/node";
import { z } from "zod";
import { authenticate, EVENT_TYPES, isAllowed } from "./product.mjs";
import { listEndpoints, relayStore, removeEndpoint, resumeAfterGone, subscriptionOf } from "./relay.mjs";

const { MCP_PORT = 3000, MCP_TTL_MS = 3_600_000, MCP_SWEEP_MS = 5000, MCP_DEV_ORIGIN } = process.env;
const WEBHOOK_ONLY = { emitOnly: true, replay: false, delivery: { poll: false, push: false } };
const extensions = new Map(); // By customer

function createExtension(customer) {
  return new EventsExtension({
    getPrincipal: (context) => context.http.authInfo.extra.principal,
    webhookStore: relayStore(customer),
    webhookSender: nodeWebhookSender(), // Sends only challenges and terminations.
    webhookTtlMs: Number(MCP_TTL_MS),
    trustedOrigins: MCP_DEV_ORIGIN ? [MCP_DEV_ORIGIN] : [],
  });
}

function extensionOf(customer) {
  if (!extensions.has(customer)) {
    const extension = createExtension(customer);
    for (const [name, type] of Object.entries(EVENT_TYPES)) extension.registerEvent(name, { ...type, ...WEBHOOK_ONLY });
    extensions.set(customer, extension);
  }
  return extensions.get(customer);
}

/** Return the error that rejects or ends a subscription, if there is one. */
async function accessError(principal, customer, subscription) {
  if (!Object.hasOwn(EVENT_TYPES, subscription.name)) {
    return new EventsError("notFound", "This event type does not exist.", { kind: "event" });
  }
  if (!(await isAllowed(principal, customer, subscription))) {
    return new EventsError("forbidden", "You do not have access to this event type.");
  }
}

const mcp = createMcpHandler(({ authInfo }) => {
  const { principal, customer } = authInfo.extra;
  const server = new McpServer({ name: "acme", version: "1.0.0" }, { extensions: [extensionOf(customer)] });
  server.server.use("events/subscribe", async (request, context, next) => {
    const error = await accessError(principal, customer, request.params);
    if (error) throw error;
    const result = await next(request, context);
    delete result.deliveryStatus; // The SDK does not see Relay's attempts, so it would never report a failure.
    return result;
  });
  return server;
});

async function serve(request) {
  const token = request.headers.get("Authorization")?.match(/^Bearer (.+)$/i)?.[1];
  const agent = token && (await authenticate(token));
  if (!agent) return new Response(null, { status: 401, headers: { "WWW-Authenticate": "Bearer" } });
  const extra = { principal: agent.id, customer: agent.customer };
  return mcp.fetch(request, { authInfo: { token, clientId: agent.id, scopes: [], extra } });
}

async function sweepEndpoint(endpoint, now) {
  const subscription = subscriptionOf(endpoint);
  if (subscription.expiresAt <= now) {
    // Wait for one more sweep, because a last-moment refresh may be in progress.
    if (now - subscription.expiresAt > Number(MCP_SWEEP_MS)) await removeEndpoint(endpoint);
    return;
  }
  const error = await accessError(subscription.principal, subscription.customer, subscription);
  if (error) {
    // The SDK terminates only registered types, and this one may have left EVENT_TYPES.
    const definition = { ...WEBHOOK_ONLY, payloadSchema: z.object({}) };
    const type = createExtension(endpoint.tenant).registerEvent(subscription.name, definition);
    await type.terminate(error, { subscriptionId: subscription.id });
  } else {
    await resumeAfterGone(endpoint);
  }
}

async function sweep() {
  const now = Date.now();
  for await (const endpoint of listEndpoints(null)) {
    await sweepEndpoint(endpoint, now).catch((error) => console.error(endpoint.id, error));
  }
}

const checkOrigin = localhostOriginValidation();
const handle = toNodeHandler({ fetch: serve }, { onerror: console.error });
const listener = createServer((request, response) => checkOrigin(request, response) && handle(request, response));
listener.listen(MCP_PORT, "127.0.0.1", () => console.log(`Listening on http://127.0.0.1:${MCP_PORT}/mcp`));

while (true) {
  await sweep().catch(console.error);
  await sleep(Number(MCP_SWEEP_MS));
}
