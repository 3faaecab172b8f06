// Prepare a context, and return a function that calls the handler. Every call compiles this file, so keep it short.
(properties, payload, reviver, now, seed, maxLines, maxLength, date, random, console) => {
  const { parse, stringify, rawJSON } = JSON, define = Object.defineProperty, compile = eval;

  // Compile a replacement only if the script uses it.
  const replace = (owner, name, source, first, second, value) => define(owner, name, {
    configurable: true,
    get: () => value ??= compile(source)(first, second),
    set: (other) => value = other,
  });
  replace(globalThis, "Date", date, Date, now);
  replace(Math, "random", random, seed);
  replace(globalThis, "console", console, maxLines, maxLength);
  delete globalThis.performance;

  BigInt.prototype.toJSON = function () { return rawJSON("" + this); };
  Promise.prototype.toJSON = () => { throw TypeError("a promise cannot be sent; remove async"); };

  const webhook = parse(properties, reviver);
  const original = stringify(webhook.payload = parse(payload, reviver));

  // The output is a line of properties. If the payload changed, it follows on a second line.
  return () => {
    const result = handler(webhook);
    if (!result || typeof result != "object" || result.then) return;
    if (result.cancel) return '{"cancel":true}';
    const body = stringify(result.payload) ?? "";
    const head = stringify({ method: result.method, url: result.url, headers: result.headers });
    // With long strings, `+` would make a rope, which the Python binding cannot read.
    return body === original ? head : [head, body].join("\n");
  };
}
