// Read a JSON list of requests from stdin, and print whether the library named as the argument verifies each one.
// Run this text with --eval, so that packages are found in the working directory.

import { json } from "node:stream/consumers";

// Return whether a check that throws for a bad signature passes.
async function passes(check) {
  try {
    await check();
    return true;
  } catch (error) {
    if (/signature|webhook/i.test(error.message) && !(error instanceof TypeError)) return false;
    throw error;
  }
}

const libraries = {
  async octokit({ secret, headers, body }) {
    const { verify } = await import("@octokit/webhooks-methods");
    return verify(secret, body, headers["x-hub-signature-256"]);
  },

  async linear({ secret, headers, body }) {
    const { LinearWebhookClient } = await import("@linear/sdk/webhooks");
    try {
      return new LinearWebhookClient(secret).verify(Buffer.from(body), headers["linear-signature"]);
    } catch (error) {
      if (error.message.startsWith("Invalid webhook")) return false;
      throw error;
    }
  },

  async zoom({ secret, headers, body }) {
    const { AwsLambdaReceiver } = await import("@zoom/rivet/users");
    const handle = new AwsLambdaReceiver({ webhooksSecretToken: secret }).start();
    return (await handle({ headers, body }, {})).statusCode === 200;
  },

  async discord({ secret, headers, body }) {
    const { verifyKey } = await import("discord-interactions");
    return verifyKey(body, headers["x-signature-ed25519"], headers["x-signature-timestamp"], secret);
  },

  async easypost({ secret, headers, body }) {
    const { default: EasyPost } = await import("@easypost/api");
    return passes(() => new EasyPost("key").Utils.validateWebhook(Buffer.from(body), headers, secret));
  },

  async elevenlabs({ secret, headers, body }) {
    const { ElevenLabsClient } = await import("@elevenlabs/elevenlabs-js");
    const { webhooks } = new ElevenLabsClient({ apiKey: "key" });
    return passes(() => webhooks.constructEvent(body, headers["elevenlabs-signature"], secret));
  },

  async gocardless({ secret, headers, body }) {
    const { parse } = await import("gocardless-nodejs");
    return passes(() => parse(body, secret, headers["webhook-signature"]));
  },

  async hubspot({ secret, url, headers, body }) {
    const { Signature } = await import("@hubspot/api-client");
    const request = { clientSecret: secret, requestBody: body, url, timestamp: +headers["x-hubspot-request-timestamp"] };
    const isValid = (signatureVersion, name) => Signature.isValid({ ...request, signatureVersion, signature: headers[name] });
    return isValid("v3", "x-hubspot-signature-v3") && isValid("v2", "x-hubspot-signature");
  },

  async line({ secret, headers, body }) {
    const { validateSignature } = await import("@line/bot-sdk");
    return validateSignature(body, secret, headers["x-line-signature"]);
  },

  async lithic({ secret, headers, body }) {
    const { Lithic } = await import("lithic");
    return passes(() => new Lithic({ apiKey: "key" }).webhooks.verifySignature(body, headers, secret));
  },

  async mux({ secret, headers, body }) {
    const { Mux } = await import("@mux/mux-node");
    return passes(() => new Mux().webhooks.verifySignature(body, headers, secret));
  },

  async openai({ secret, headers, body }) {
    const { OpenAI } = await import("openai");
    return passes(() => new OpenAI({ apiKey: "key" }).webhooks.verifySignature(body, headers, secret));
  },

  async razorpay({ secret, headers, body }) {
    const { default: Razorpay } = await import("razorpay");
    return Razorpay.validateWebhookSignature(body, headers["x-razorpay-signature"], secret);
  },

  async replicate({ secret, url, headers, body }) {
    const { validateWebhook } = await import("replicate");
    return validateWebhook(new Request(url, { method: "POST", headers, body }), secret);
  },

  async square({ secret, url, headers, body }) {
    const { WebhooksHelper } = await import("square");
    const signatureHeader = headers["x-square-hmacsha256-signature"];
    return WebhooksHelper.verifySignature({ requestBody: body, signatureHeader, signatureKey: secret, notificationUrl: url });
  },

  async telnyx({ secret, headers, body }) {
    const { Telnyx } = await import("telnyx");
    return passes(() => new Telnyx({ apiKey: "key" }).webhooks.unwrap(body, { headers, key: secret }));
  },

  async workos({ secret, headers, body }) {
    const { WorkOS } = await import("@workos-inc/node");
    const request = { payload: JSON.parse(body), sigHeader: headers["workos-signature"], secret };
    return passes(() => new WorkOS("key").webhooks.verifyHeader(request));
  },
};

console.debug = console.error; // Zoom's library logs each request.
const requests = await json(process.stdin);
console.log(JSON.stringify(await Promise.all(requests.map(libraries[process.argv[1]]))));
