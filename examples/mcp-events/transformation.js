// Relay runs this for each delivery. If it throws, the delivery becomes a dead letter and nothing is sent.
function handler(webhook) {
  const { event, eventType, payload } = webhook;
  if (payload === null || typeof payload !== "object" || Array.isArray(payload)) {
    throw new Error("An MCP event's payload must be a JSON object.");
  }
  webhook.payload = { eventId: event.id, name: eventType, timestamp: event.time, data: payload, cursor: null };
  webhook.headers["Content-Type"] = "application/json";
  const utf8 = unescape(encodeURIComponent(JSON.stringify(webhook.payload)));
  if (utf8.length > 256 * 1024) {
    throw new Error("An MCP event must fit in 256 KiB. Publish a smaller payload.");
  }
  return webhook;
}
