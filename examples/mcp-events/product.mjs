// Your product's event types and access rules. Replace agents.json with your own authentication, such as OAuth.
import { createHash, timingSafeEqual } from "node:crypto";
import { readFile } from "node:fs/promises";
import { z } from "zod";

// Arguments become a filter on the payload. Allow only scalars, because an object could hold filter operators.
export const EVENT_TYPES = {
  "invoice.paid": {
    description: "An invoice was paid.",
    inputSchema: z.strictObject({ currency: z.string().length(3).optional() }),
    payloadSchema: z.looseObject({ invoice: z.string(), currency: z.string() }),
  },
};

const readAgents = async () => JSON.parse(await readFile("agents.json", "utf8"));
const hash = (text) => createHash("sha256").update(text).digest();

/** Return the agent that has this token, if any. Its `id` is the principal, and `customer` is a uid in Relay. */
export async function authenticate(token) {
  const agents = await readAgents();
  return agents.find((agent) => timingSafeEqual(hash(agent.token), hash(token)));
}

/** Return whether an agent may have a subscription to a customer's events. It has a `name` and `arguments`. */
export async function isAllowed(principal, customer, subscription) {
  const agents = await readAgents();
  const matching = agents.filter((agent) => agent.id === principal && agent.customer === customer);
  return matching.some((agent) => agent.events.includes(subscription.name));
}
