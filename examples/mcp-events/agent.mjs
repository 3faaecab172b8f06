// Subscribes with the official client, and prints each event. Usage: node agent.mjs EVENT_TYPE [ARGUMENTS_AS_JSON]
import { createServer } from "node:http";
import { Client, StreamableHTTPClientTransport } from "@modelcontextprotocol/client";
import { EventsClientExtension } from "@modelcontextprotocol/client/ext/events";
import { toNodeHandler } from "@modelcontextprotocol/node";

const { MCP_PORT = 3000, MCP_TOKEN, MCP_DEV_ORIGIN } = process.env;
const [name, json = "{}"] = process.argv.slice(2);

const events = new EventsClientExtension({ webhook: { url: `${MCP_DEV_ORIGIN}/hooks` } });
const receiver = createServer(toNodeHandler({ fetch: events.createWebhookHandler() }));
receiver.listen(new URL(MCP_DEV_ORIGIN).port, "127.0.0.1");

const options = { versionNegotiation: { mode: "auto" }, extensions: [events] };
const client = new Client({ name: "example-agent", version: "1.0.0" }, options);
client.onerror = console.error;
const requestInit = { headers: { Authorization: `Bearer ${MCP_TOKEN}` } };
await client.connect(new StreamableHTTPClientTransport(new URL(`http://127.0.0.1:${MCP_PORT}/mcp`), { requestInit }));

const subscription = await events.subscribe({ name, arguments: JSON.parse(json) });
process.once("SIGINT", () => subscription.cancel().then(() => process.exit()));
console.log(`Subscribed to ${name}`);
for await (const event of subscription) console.log(JSON.stringify(event));
