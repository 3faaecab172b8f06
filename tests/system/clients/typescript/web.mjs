// Run the bundled web entry point in a realm that has only web APIs.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { runInNewContext } from "node:vm";

import { verify } from "relay-webhooks-client";

const network = { fetch, Headers, Request, URL, URLSearchParams, AbortSignal };
const apis = { ...network, crypto, TextEncoder, TextDecoder, atob, btoa, setTimeout, clearTimeout };
const load = (replaced) => runInNewContext(`${readFileSync("bundle.js")}; client`, { ...apis, ...replaced });

test("both functions verify every profile, whatever whitespace surrounds the secret", async () => {
  const { verifyAsync, InvalidSignature } = load();
  for (const check of [verifyAsync, async (...given) => verify(...given)]) {
    for (const [hex, headers, secret, isValid, options] of JSON.parse(readFileSync("signed.json"))) {
      for (const given of [secret, [secret].flat().map((each) => `\ufeff ${each}\r\n`)]) {
        const result = check(Uint8Array.from(Buffer.from(hex, "hex")).buffer, new Headers(headers), given, options);
        await (isValid ? result : assert.rejects(result, InvalidSignature));
      }
    }
    await assert.rejects(check("", {}, " \n"), { name: "TypeError" });
  }
});

/** Headers that encode their values as UTF-8, as workerd's do. */
class Utf8Headers extends Headers {
  constructor(values = {}) {
    super();
    for (const [name, value] of Object.entries(values)) this.set(name, value);
  }

  set(name, value) {
    super.set(name, Buffer.from(value).toString("latin1"));
  }
}

test("a subject is sent as UTF-8 however the runtime encodes headers", async () => {
  const subjects = [];
  const spy = (request, options) => {
    subjects.push(Buffer.from(request.headers.get("Relay-Subject"), "latin1").toString());
    return fetch(request, options);
  };
  for (const each of [Headers, Utf8Headers]) {
    const { Relay } = load({ Headers: each, fetch: spy });
    await new Relay(process.env.RELAY_URL).send("web.sent", {}, { subject: "Zoë 李" });
  }
  assert.deepEqual(subjects, ["Zoë 李", "Zoë 李"]);
});

test("a read opts out of Next.js's cache, without the option that older Workers reject", async () => {
  const seen = [];
  const spy = (request, options) => {
    seen.push([options.next?.revalidate, "cache" in options, request.cache]);
    return fetch(request, options);
  };
  const { Relay } = load({ fetch: spy });
  await new Relay(process.env.RELAY_URL).request("GET", "/v1/endpoints");
  assert.deepEqual(seen, [[0, false, "default"]]);
});

test("the error with which Next.js stops prerendering is neither wrapped nor retried", async (context) => {
  const stop = Object.assign(new Error(), { digest: "DYNAMIC_SERVER_USAGE" });
  const spy = context.mock.fn(() => Promise.reject(stop));
  const { Relay } = load({ fetch: spy });
  await assert.rejects(new Relay(process.env.RELAY_URL).request("GET", "/v1/endpoints"), (error) => error === stop);
  assert.equal(spy.mock.callCount(), 1);
});
