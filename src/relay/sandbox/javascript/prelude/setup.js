// Parse the input, and return a function that calls the handler. Every call compiles this file, so keep it short.
(webhook, payload, reviver) => {
  BigInt.prototype.toJSON = function () { return JSON.rawJSON(this); };
  webhook = JSON.parse(webhook, reviver);
  webhook.payload = JSON.parse(payload, reviver);

  // The output is a line of properties and a line of payload. `+` would make a rope, which Python cannot read.
  return () => {
    var result = handler(webhook);
    if (result && !result.then) return result.cancel ? '{"cancel":true}' : [
      JSON.stringify({ method: result.method, url: result.url, headers: result.headers }),
      JSON.stringify(result.payload),
    ].join("\n");
  };
}
