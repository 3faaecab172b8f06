// Tell Relay's responses from those of a proxy, a login page or another server.
//
// - A success has the `Relay-Version` header, and an error is a problem document with a `code`.
// - A publish needs only its results, so that a proxy that removes the header cannot turn an accepted event into an error.
// - A mocked `fetch`, whose responses have no URL, cannot be a proxy, so it needs no header.
import { APIError } from "./errors.js";
import { tagOf } from "./json.js";

/** Applications read these as "already deleted" or "already exists". */
const RESOURCE_STATUSES = [404, 409, 410];

/** A response with its bytes, and their JSON value. `body` is `bytes` if they are not JSON. */
export interface Received {
  response: Response;
  bytes: Uint8Array;
  body: unknown;
}

/** Return whether this is a 2xx response from Relay. */
export function isRelaysSuccess(method: string, target: string, { response, bytes, body }: Received): boolean {
  if (!response.ok) return false;
  if (!response.url) return method !== "POST" || body !== bytes || response.status === 204;
  const [path] = target.split("?");
  if (path === "/v1/events") return isReceipt(body);
  if (path === "/v1/events/batch") return Array.isArray(Object(body).data) && Object(body).data.every(isResult);
  // A public route, such as `/healthz`, does not name the version.
  if (!target.startsWith("/v1/")) return !response.headers.get("Content-Type")?.includes("html");
  return response.headers.has("Relay-Version");
}

function isReceipt(body: unknown): boolean {
  return typeof Object(body).receipt_id === "string";
}

function isResult(item: unknown): boolean {
  return isReceipt(item) || typeof Object(item).error?.code === "string";
}

/** Return the error for a response that is not a success of Relay's. */
export function toError({ response, bytes, body }: Received, retryAfter?: number): APIError {
  const { status } = response;
  const location = response.headers.get("Location");
  const content = location ? `a redirect to ${location}` : JSON.stringify(new TextDecoder().decode(bytes.subarray(0, 200)));
  const aboutHeader = response.ok ? ", and that no proxy removes the Relay-Version header" : "";
  const described = { detail: `Unexpected response: ${status} with ${content}. Check that the URL is Relay's${aboutHeader}.` };
  const { code } = Object(body);
  const isRelays = !response.url || (typeof code === "string" && /^[a-z_]+$/.test(code));
  if (status >= 400 && (isRelays || !RESOURCE_STATUSES.includes(status))) {
    return new APIError(status, tagOf(body) === "Object" ? (body as object) : described, retryAfter);
  }
  return Object.assign(new APIError(RESOURCE_STATUSES.includes(status) ? 502 : status, described), { retryable: false });
}
