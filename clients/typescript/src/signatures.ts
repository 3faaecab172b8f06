// The rules for verifying a webhook. The caller computes the HMACs, with Node's crypto module or with Web Crypto.
import { type Bytes, concat, copyBytes, fromBase64, toBase64, toHex, utf8 } from "./bytes.js";
import { InvalidSignature } from "./errors.js";
import { warnOfMisspellings } from "./misspellings.js";
import type { Nullable } from "./options.js";

type Profile = "relay" | "standard" | "svix" | "stripe" | "github";

export interface VerifyOptions {
  /** The maximum difference between the signature's timestamp and this clock, in seconds. The default is 300. */
  tolerance?: number;
  /** Accept only this signature profile. By default, the headers determine it. */
  profile?: Profile;
}

export type RawBody = string | Uint8Array | ArrayBuffer;
export type RequestHeaders = Iterable<readonly [string, string]> | Record<string, string | string[] | undefined>;

/** The signatures of one profile in a request, and the text that they cover before the body. */
interface Signed {
  profile: Profile;
  timestamp?: string;
  prefix: string;
  signatures: string[];
}

/** One profile's signatures, and the inputs of the HMAC-SHA256 that one secret would give. */
interface Candidate extends Signed {
  key: Bytes;
  message: Bytes;
}

/** List the HMACs that could prove a request authentic. */
export function findCandidates(
  body: RawBody,
  headers: RequestHeaders,
  secret: string | readonly string[],
  options?: Nullable<VerifyOptions> | null,
): Candidate[] {
  warnOfMisspellings(options, ["tolerance", "profile"]);
  const given = [secret].flat();
  if (!given.length || !given.every((each) => typeof each === "string" && each.trim())) {
    throw new TypeError("`secret` must be a non-empty string, or an array of them.");
  }
  // A secret from a file often ends in a newline, or starts with a byte order mark.
  const secrets = [...new Set(given.flatMap((each) => [each, each.trim()]))];
  const raw = typeof body === "string" ? utf8(body) : copyBytes(body);
  if (!raw) throw new TypeError("`body` must be the raw request body, not parsed JSON.");
  const pairs = Symbol.iterator in headers ? [...headers] : Object.entries(headers);
  const lowered = new Map(pairs.map(([name, value]) => [name.toLowerCase(), String(value ?? "").trim()]));
  const profile = options?.profile;
  const found = parse(lowered).filter((each) => each.signatures.length && (!profile || profile === each.profile));
  if (!found.length) throw new InvalidSignature("The request has no signature.");
  return found.flatMap((signed) => {
    const message = concat(utf8(signed.prefix), raw);
    const keys = secrets.map((each) => (usesBase64(signed) ? fromBase64(each.replace(/^whsec_/, "")) : utf8(each)));
    return keys.flatMap((key) => (key ? [{ ...signed, key, message }] : []));
  });
}

/** Throw `InvalidSignature` unless a recent candidate has the signature at its index in `hmacs`. */
export function checkCandidates(
  candidates: Candidate[],
  hmacs: Uint8Array[],
  options?: Nullable<VerifyOptions> | null,
): void {
  const tolerance = options?.tolerance ?? 300;
  const valid = candidates.filter((each, index) => {
    const expected = (usesBase64(each) ? toBase64 : toHex)(hmacs[index]!);
    return each.signatures.some((signature) => equalInConstantTime(signature, expected));
  });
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

function usesBase64({ profile }: Signed): boolean {
  return profile === "standard" || profile === "svix";
}

function equalInConstantTime(given: string, expected: string): boolean {
  let difference = given.length ^ expected.length;
  for (let index = 0; index < expected.length; index++) difference |= given.charCodeAt(index) ^ expected.charCodeAt(index);
  return difference === 0;
}

function isRecent(timestamp: string | undefined, tolerance: number): boolean {
  if (timestamp === undefined) return true; // GitHub's format has no timestamp.
  return /^[0-9]{1,15}$/.test(timestamp) && Math.abs(Date.now() / 1000 - Number(timestamp)) <= tolerance;
}
