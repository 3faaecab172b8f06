// Serialize values as JSON without losing their content.
//
// Relay compares bytes when an idempotency key is reused, so every value that `JSON.stringify` handles correctly must
// keep the text that it gives. That function cannot write a BigInt, so this module walks the value itself.

/** Convert a value that is not plain JSON, such as a class instance. Return `undefined` for the default handling. */
export type Encoder = (value: unknown) => unknown;

/** Return compact JSON. Throw `TypeError` for a value with no JSON form, giving its path from `name`. */
export function toJson(value: unknown, name: string, encoder?: Encoder | null): string {
  return new Writer(encoder).write(value, "", name) ?? reject(name, typeof value);
}

/** Parse JSON. An integer outside the safe range becomes a BigInt, or throws if the runtime does not give its digits. */
export function fromJson(text: string): unknown {
  if (!/\d{16}/.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_, value: unknown, context?: { source?: string }) => {
    if (typeof value !== "number" || Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value;
    if (!context?.source) {
      throw new RangeError("This runtime would round a large integer. Parse `payload` yourself.");
    }
    return /^-?\d+$/.test(context.source) ? BigInt(context.source) : value;
  });
}

/** Return the name of a built-in type. Unlike `instanceof`, this works across realms, as under Jest. */
export function tagOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}

class Writer {
  readonly #ancestors = new Set<unknown>();

  constructor(private readonly encoder?: Encoder | null) {}

  /** Return the value's JSON, or nothing for `undefined` and functions. */
  write(given: unknown, key: string, path: string): string | undefined {
    const value = this.#convert(given, key, path);
    if (typeof value === "bigint") return String(value);
    if (typeof value === "symbol" || (typeof value === "number" && !Number.isFinite(value))) reject(path, String(value));
    if (typeof value !== "object" || value === null || isRawJson(value)) return JSON.stringify(value);
    if (this.#ancestors.has(value)) throw new TypeError(`${path} contains itself. Remove the circular reference.`);
    this.#ancestors.add(value);
    const isList = Array.isArray(value) || tagOf(value) === "Set";
    const text = isList ? this.#array(value as Iterable<unknown>, path) : this.#object(value, path);
    this.#ancestors.delete(value);
    return text;
  }

  #convert(given: unknown, key: string, path: string): unknown {
    const replacement = this.encoder && !isPlainJson(given) ? this.encoder(given) : undefined;
    let value = replacement === undefined ? given : replacement;
    if (Object(value) !== value && typeof value !== "bigint") return value;
    if (tagOf(value) === "Date" && Number.isNaN(Number(value))) reject(path, "invalid Date");
    const { toJSON } = value as { toJSON?: unknown };
    if (typeof toJSON === "function") value = toJSON.call(value, key);
    return /^(Number|String|Boolean|BigInt|Symbol)$/.test(tagOf(value)) ? (value as object).valueOf() : value;
  }

  #array(items: Iterable<unknown>, path: string): string {
    const parts: string[] = [];
    for (const item of items) {
      const itemPath = `${path}[${parts.length}]`;
      const text = this.write(item, String(parts.length), itemPath);
      parts.push(text ?? (typeof item === "function" ? reject(itemPath, "function") : "null"));
    }
    return `[${parts.join(",")}]`;
  }

  #object(value: object, path: string): string {
    const entries = entriesOf(value, path);
    const parts: string[] = [];
    for (const [key, member] of entries) {
      const text = this.write(member, key, `${path}.${key}`);
      if (text !== undefined) parts.push(`${JSON.stringify(key)}:${text}`);
    }
    // Beside data, a function is a method. On its own, it hides the data.
    const method = !parts.length && entries.find(([, member]) => typeof member === "function");
    return method ? reject(`${path}.${method[0]}`, "function") : `{${parts.join(",")}}`;
  }
}

function entriesOf(value: object, path: string): [string, unknown][] {
  const tag = tagOf(value);
  if (tag === "Map") return mapEntries(value as Map<unknown, unknown>, path);
  const isPending = typeof (value as { then?: unknown }).then === "function" || Symbol.asyncIterator in value;
  if (isPending || ArrayBuffer.isView(value) || /^(Blob|File|RegExp)$/.test(tag)) reject(path, className(value));
  const entries = Object.entries(value);
  if ((tag === "Error" || tag === "DOMException") && !entries.some(([key]) => key === "message")) {
    // Leave out `cause`, which often holds a failed request with its credentials.
    const { name, message } = value as Error;
    return Object.entries({ name, message, ...value });
  }
  return !entries.length && mayHideState(value) ? reject(path, className(value)) : entries;
}

function mapEntries(map: Map<unknown, unknown>, path: string): [string, unknown][] {
  const entries = new Map<string, unknown>();
  for (const [key, member] of map) {
    if (!/^(string|number|bigint|boolean)$/.test(typeof key)) reject(`A key of ${path}`, tagOf(key));
    if (entries.has(String(key))) throw new TypeError(`Two keys of ${path} both become "${key}" in JSON. Rename one.`);
    entries.set(String(key), member);
  }
  return [...entries];
}

/** Return whether an object without enumerable properties is more than an empty object or an empty class. */
function mayHideState(value: object): boolean {
  if (Symbol.iterator in value) return true;
  for (let each = value; !isPlainObject(each); each = Object.getPrototypeOf(each)) {
    const keys = [...Reflect.ownKeys(each), ...Reflect.ownKeys(Object.getPrototypeOf(each))];
    // Private fields are visible only in the source of their class.
    if (keys.some((key) => key !== "constructor") || String(Object.getPrototypeOf(each).constructor).includes("#")) {
      return true;
    }
  }
  return false;
}

function isPlainJson(value: unknown): boolean {
  if (value == null || typeof value === "string" || typeof value === "boolean" || Number.isFinite(value)) return true;
  return typeof value === "object" && (Array.isArray(value) || isPlainObject(value));
}

function isPlainObject(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

function isRawJson(value: object): boolean {
  return (JSON as { isRawJSON?(value: object): boolean }).isRawJSON?.(value) ?? false;
}

function className(value: object): string {
  return value.constructor?.name || tagOf(value);
}

function reject(path: string, kind: string): never {
  throw new TypeError(`${path} (${kind}) has no JSON form. Convert it, or pass an \`encoder\` that does.`);
}
