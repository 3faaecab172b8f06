import { createHmac, timingSafeEqual } from "node:crypto";

import { InvalidSignature } from "./errors.js";

type Profile = "relay" | "standard" | "svix" | "stripe" | "github";

export interface VerifyOptions {
  /** The maximum difference between the signature's timestamp and this clock, in seconds. The default is 300. */
  tolerance?: number;
  /** Accept only this signature profile. By default, the headers determine it. */
  profile?: Profile;
}

/** The signatures of one profile in a request, and the text that they cover before the body. */
interface Signed {
  profile: Profile;
  timestamp?: string;
  prefix: string;
  signatures: string[];
}

/**
 * Throw `InvalidSignature` unless the request was recently signed with `secret`.
 *
 * `body` is the raw request body. Header names can have any case. During a rotation, `secret` can be an array.
 */
export function verify(
  body: string | Uint8Array | ArrayBuffer,
  headers: Iterable<readonly [string, string]> | Record<string, string | string[] | undefined>,
  secret: string | readonly string[],
  { tolerance = 300, profile }: VerifyOptions = {},
): void {
  const secrets = [secret].flat();
  if (!secrets.length || !secrets.every((each) => typeof each === "string" && each)) {
    throw new TypeError("`secret` must be a non-empty string, or an array of them.");
  }
  const raw = body instanceof ArrayBuffer ? new Uint8Array(body) : body;
  if (typeof raw !== "string" && !ArrayBuffer.isView(raw)) {
    throw new TypeError("`body` must be the raw request body, not parsed JSON.");
  }
  const pairs = Symbol.iterator in headers ? [...headers] : Object.entries(headers);
  const lowered = new Map(pairs.map(([name, value]) => [name.toLowerCase(), String(value ?? "").trim()]));
  const candidates = parse(lowered).filter((each) => each.signatures.length && (!profile || profile === each.profile));
  if (!candidates.length) throw new InvalidSignature("The request has no signature.");
  const valid = candidates.filter((each) => secrets.some((key) => matches(each, raw, key)));
  if (!valid.length) {
    throw new InvalidSignature("The signature does not match. Check the secret, and pass the body unchanged.");
  }
  if (!valid.some((each) => isRecent(each.timestamp, tolerance))) {
    throw new InvalidSignature(`The signature's timestamp is more than ${tolerance} seconds from this clock.`);
  }
}

function parse(headers: Map<string, string>): Signed[] {
  const get = (name: string) => headers.get(name) ?? "";
  const values = (name: string, label: string, separator = ",") =>
    get(name)
      .split(separator)
      .map((part) => part.trim())
      .filter((part) => part.startsWith(label))
      .map((part) => part.slice(label.length));
  const timed = (profile: Profile, timestamp: string, signatures: string[], id = ""): Signed => {
    return { profile, timestamp, prefix: `${id}${timestamp}.`, signatures };
  };
  const standard = (profile: Profile, name: string) =>
    timed(profile, get(`${name}-timestamp`), values(`${name}-signature`, "v1,", " "), `${get(`${name}-id`)}.`);
  return [
    timed("relay", get("relay-timestamp"), values("relay-signature", "v1=")),
    standard("standard", "webhook"),
    standard("svix", "svix"),
    timed("stripe", values("stripe-signature", "t=")[0] ?? "", values("stripe-signature", "v1=")),
    { profile: "github", prefix: "", signatures: values("x-hub-signature-256", "sha256=") },
  ];
}

function matches(signed: Signed, body: string | Uint8Array, secret: string): boolean {
  const isBase64 = signed.profile === "standard" || signed.profile === "svix";
  const encoded = secret.replace(/^whsec_/, "");
  // Node skips invalid base64 characters, which would turn another profile's secret into a short or empty key.
  if (isBase64 && !/^[A-Za-z0-9+/]{2,}={0,2}$/.test(encoded)) return false;
  const hmac = createHmac("sha256", isBase64 ? Buffer.from(encoded, "base64") : secret);
  const expected = Buffer.from(hmac.update(signed.prefix).update(body).digest(isBase64 ? "base64" : "hex"));
  return signed.signatures
    .map((each) => Buffer.from(each))
    .some((each) => each.length === expected.length && timingSafeEqual(each, expected));
}

function isRecent(timestamp: string | undefined, tolerance: number): boolean {
  if (timestamp === undefined) return true; // GitHub's format has no timestamp.
  return /^[0-9]{1,15}$/.test(timestamp) && Math.abs(Date.now() / 1000 - Number(timestamp)) <= tolerance;
}
