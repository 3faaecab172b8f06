// Replace each large integer with an object that is a double in arithmetic, and keeps its digits in text and JSON.
// Its `typeof` is "number", unless the script uses BigInts itself. Only such a script can catch the error of `id + 1`.
// A script with `%` or a bitwise operator must convert before it divides: `Number(nanoseconds) / 1e6`.
class __Integer extends Number {
  static #byDouble = new Map();
  #exact;
  constructor(exact) { super(exact); this.#exact = exact; }
  [Symbol.toPrimitive](hint) {
    // The + operator may be joining text.
    if (hint != "number") return this.#exact;
    const double = this.valueOf(), earlier = __Integer.#byDouble.get(double) ?? this;
    __Integer.#byDouble.set(double, this);
    // Two different integers must not become equal. Converting the BigInt throws.
    return earlier === this ? double : +this.#exact;
  }
  toString(radix) { return this.#exact.toString(radix); }
  toLocaleString(locales, options) { return this.#exact.toLocaleString(locales, options); }
  toJSON() { return this.#exact.toJSON(); }
}
(({ parse, revive }, boxes) => {
  __exact.revive = function (key, value, context) {
    value = revive.call(this, key, value, context);
    if (typeof value != "bigint") return value;
    if (!boxes.has(context.source)) boxes.set(context.source, new __Integer(value));
    return boxes.get(context.source);
  };
  __exact.parse = (text, reviver = __exact.revive) => parse(text, reviver);
  __exact.isBoxed = (value) => value instanceof __Integer;
  BigInt = new Proxy(BigInt, { apply: (convert, _, [value]) => convert(__exact.isBoxed(value) ? `${value}` : value) });
})(__exact, new Map());
