import { createHmac } from "node:crypto";

import type { Nullable } from "./options.js";
import { checkCandidates, findCandidates, type RawBody, type RequestHeaders, type VerifyOptions } from "./signatures.js";

/**
 * Throw `InvalidSignature` unless the request was recently signed with `secret`.
 *
 * `body` is the raw request body. Header names can have any case. During a rotation, `secret` can be an array.
 */
export function verify(
  body: RawBody,
  headers: RequestHeaders,
  secret: string | readonly string[],
  options?: Nullable<VerifyOptions> | null,
): void {
  const candidates = findCandidates(body, headers, secret, options);
  const hmacs = candidates.map(({ key, message }) => createHmac("sha256", key).update(message).digest());
  checkCandidates(candidates, hmacs, options);
}
