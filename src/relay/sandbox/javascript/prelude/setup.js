// Parse the input, and return a function that calls the handler. Every call compiles this file, so keep it short.
(function (webhook, payload, json) {
  json ??= JSON;
  webhook = json.parse(webhook);
  // A script that copies all of Svix's properties into its payload must not also send this one.
  Object.defineProperty(webhook, "event", { enumerable: false });
  webhook.payload = json.parse(payload);

  // The output is a line of properties and a line of payload. `+` would make a rope, which Python cannot read.
  return function () {
    var result = globalThis.__result = handler(webhook);
    if (!result || result.then) return;
    if (result.cancel) return '{"cancel":true}';
    // JSON would drop the entries of a Map, and inherited properties.
    if (result.headers?.__proto__?.__proto__) return false;
    if (ArrayBuffer.isView(result.payload)) throw TypeError("`payload` cannot be bytes. Set it to a string.");
    return [
      JSON.stringify({ method: result.method, url: result.url, headers: result.headers }),
      json.stringify(result.payload),
    ].join("\n");
  };
})
