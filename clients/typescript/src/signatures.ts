// The rules for verifying a webhook. The caller does the cryptography, with Node's crypto module or with Web Crypto.
import { type Bytes, concat, copyBytes, fromBase64, toBase64, toHex, utf8 } from "./bytes.js";
import { InvalidSignature } from "./errors.js";
import type { Nullable } from "./options.js";
import { checkOptions } from "./unknown-options.js";

type Profile = "relay" | "standard" | "svix" | "stripe" | "github" | "ed25519";

// Anyone can know a public key, so it is never an HMAC secret, even if it was copied with quotes or without padding.
const CONTAINS_PUBLIC_KEY = /whpk_[A-Za-z0-9+/]{40}/;
const PUBLIC_KEY = /^whpk_[A-Za-z0-9+/]{43}=$/;
const ED25519_SIGNATURE = /^[A-Za-z0-9+/]{86}==$/;
const MAX_ED25519_SIGNATURES = 16;
const SPACE_SEPARATED = ["webhook-signature", "svix-signature"];

export interface VerifyOptions {
  /** The maximum difference between the signature's timestamp and this clock, in seconds. The default is 300. */
  tolerance?: number;
  /** Accept only this signature profile. By default, the headers determine it, but never choose `github`. */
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
  isEd25519?: boolean;
}

/** One profile's signatures, their message, and one HMAC-SHA256 key or Ed25519 public key. */
export interface Candidate extends Signed {
  key: Bytes;
  message: Bytes;
}

/** List the checks that could prove a request authentic. */
export function findCandidates(
  body: RawBody,
  headers: RequestHeaders,
  secret: string | readonly string[],
  options?: Nullable<VerifyOptions> | null,
): Candidate[] {
  checkOptions(options, ["tolerance", "profile"]);
  const given = [secret].flat();
  if (!given.length || !given.every((each) => typeof each === "string" && each.trim())) {
    throw new TypeError("`secret` must be a non-empty string, or an array of them.");
  }
  // A secret from a file often ends in a newline, or starts with a byte order mark.
  const secrets = [...new Set(given.flatMap((each) => [each, each.trim()]))].filter((each) => !isPublicKey(each));
  const publicKeys = given.filter(isPublicKey).map((each) => each.trim());
  if (!publicKeys.every((each) => PUBLIC_KEY.test(each))) {
    throw new TypeError("A public key must be whpk_ followed by the base64 of 32 bytes.");
  }
  const raw = typeof body === "string" ? utf8(body) : copyBytes(body);
  if (!raw) throw new TypeError("`body` must be the raw request body, not parsed JSON.");
  const profile = options?.profile;
  const found = parse(byName(headers)).filter((each) => each.signatures.length && (!profile || profile === each.profile));
  if (!found.length) throw new InvalidSignature("The request has no signature.");
  // Otherwise, an expired signature of another profile could pass as one without a timestamp.
  const allowed = profile ? found : found.filter((each) => each.profile !== "github");
  if (!allowed.length) {
    throw new InvalidSignature(`The signature has GitHub's format. To accept it, pass { profile: "github" }.`);
  }
  return allowed.flatMap((signed) => {
    const message = concat(utf8(signed.prefix), raw);
    const keys = signed.isEd25519
      ? publicKeys.map((each) => fromBase64(each.replace(/^whpk_/, "")))
      : secrets.map((each) => (usesBase64(signed) ? fromBase64(each.replace(/^whsec_/, "")) : utf8(each)));
    return keys.flatMap((key) => (key ? [{ ...signed, key, message }] : []));
  });
}

export function hasHmac(candidate: Candidate, hmac: Uint8Array): boolean {
  const expected = (usesBase64(candidate) ? toBase64 : toHex)(hmac);
  return candidate.signatures.some((signature) => equalInConstantTime(signature, expected));
}

export function ed25519Signatures({ signatures }: Candidate): Bytes[] {
  const wellFormed = signatures.slice(0, MAX_ED25519_SIGNATURES).filter((each) => ED25519_SIGNATURE.test(each));
  return wellFormed.map((each) => fromBase64(each)!);
}

/** Throw `InvalidSignature` unless `matches` is true at the index of a recent candidate. */
export function checkCandidates(
  candidates: Candidate[],
  matches: boolean[],
  options?: Nullable<VerifyOptions> | null,
): void {
  const tolerance = options?.tolerance ?? 300;
  const valid = candidates.filter((_, index) => matches[index]);
  if (!valid.length) {
    throw new InvalidSignature("The signature does not match. Check the secret, and pass the body unchanged.");
  }
  if (!valid.some((each) => isRecent(each.timestamp, tolerance))) {
    throw new InvalidSignature(`The signature's timestamp is more than ${tolerance} seconds from this clock.`);
  }
}

/** Return each header by its lowercase name. Its lines come as an array, or as pairs with the same name. */
function byName(headers: RequestHeaders): Map<string, string> {
  const lines = new Map<string, string[]>();
  for (const [given, value] of Symbol.iterator in headers ? headers : Object.entries(headers)) {
    const name = given.toLowerCase();
    lines.set(name, [...(lines.get(name) ?? []), ...[value ?? []].flat().map(String)]);
  }
  // An ID or a timestamp that is given twice counts once.
  const join = (name: string, each: string[]) => [...new Set(each)].join(SPACE_SEPARATED.includes(name) ? " " : ",").trim();
  return new Map([...lines].map(([name, each]) => [name, join(name, each)]));
}

function parse(headers: Map<string, string>): Signed[] {
  const get = (name: string) => headers.get(name) ?? "";
  const values = (name: string, label: string, separator: string | RegExp = ",") =>
    get(name)
      .split(separator)
      .map((part) => part.trim())
      .filter((part) => part.startsWith(label))
      .map((part) => part.slice(label.length));
  const timed = (profile: Profile, timestamp: string, signatures: string[], id = ""): Signed => {
    return { profile, timestamp, prefix: `${id}${timestamp}.`, signatures };
  };
  // A space separates these signatures, but a web server may have joined the header's lines with a comma.
  const standard = (profile: Profile, name: string, label = "v1,") =>
    timed(profile, get(`${name}-timestamp`), values(`${name}-signature`, label, /,? |,(?=v1a?,)/), `${get(`${name}-id`)}.`);
  return [
    timed("relay", get("relay-timestamp"), values("relay-signature", "v1=")),
    standard("standard", "webhook"),
    standard("svix", "svix"),
    { ...standard("ed25519", "webhook", "v1a,"), isEd25519: true },
    { ...standard("svix", "svix", "v1a,"), isEd25519: true },
    timed("stripe", values("stripe-signature", "t=")[0] ?? "", values("stripe-signature", "v1=")),
    { profile: "github", prefix: "", signatures: values("x-hub-signature-256", "sha256=") },
  ];
}

function isPublicKey(secret: string): boolean {
  return CONTAINS_PUBLIC_KEY.test(secret);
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
