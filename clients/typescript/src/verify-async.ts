import type { Nullable } from "./options.js";
import { checkCandidates, findCandidates, type RawBody, type RequestHeaders, type VerifyOptions } from "./signatures.js";

/** Verify a webhook like `verify`, with Web Crypto. You must await the result, which rejects with `InvalidSignature`. */
export async function verifyAsync(
  body: RawBody,
  headers: RequestHeaders,
  secret: string | readonly string[],
  options?: Nullable<VerifyOptions> | null,
): Promise<void> {
  const candidates = findCandidates(body, headers, secret, options);
  const hmacs = candidates.map(async ({ key, message }) => {
    const imported = await crypto.subtle.importKey("raw", key, { name: "HMAC", hash: "SHA-256" }, false, ["sign"]);
    return new Uint8Array(await crypto.subtle.sign("HMAC", imported, message));
  });
  checkCandidates(candidates, await Promise.all(hmacs), options);
}
