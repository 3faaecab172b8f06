// Convert between bytes and text with web APIs only.
import { tagOf } from "./json.js";

/** A `Uint8Array` that is not shared. Before TypeScript 5.7, it cannot be written as `Uint8Array<ArrayBuffer>`. */
export type Bytes = ReturnType<Uint8Array["slice"]>;

/** Return a copy of a buffer or of a view's part of it, or nothing for any other value. */
export function copyBytes(value: unknown): Bytes | undefined {
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength).slice();
  return /^(Shared)?ArrayBuffer$/.test(tagOf(value)) ? new Uint8Array(value as ArrayBuffer).slice() : undefined;
}

export function concat(first: Uint8Array, second: Uint8Array): Bytes {
  const both = new Uint8Array(first.length + second.length);
  both.set(first);
  both.set(second, first.length);
  return both;
}

export function utf8(text: string): Bytes {
  return new TextEncoder().encode(text) as Bytes;
}

/** Return one character for each byte. */
export function toLatin1(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
}

export function toBase64(bytes: Uint8Array): string {
  return btoa(toLatin1(bytes));
}

export function toHex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** Decode base64 with any padding, or return nothing if the text is not base64. */
export function fromBase64(text: string): Bytes | undefined {
  const digits = /^([A-Za-z0-9+/]{2,})={0,2}$/.exec(text)?.[1];
  if (digits === undefined) return undefined;
  const whole = digits.length % 4 === 1 ? digits.slice(0, -1) : digits; // One leftover digit is less than a byte.
  return Uint8Array.from(atob(whole), (character) => character.charCodeAt(0));
}
