// Warn about options that look misspelled. Other unknown fields are allowed, because programs pass whole rows as options.

const SYNONYMS: Record<string, string[]> = {
  tenant: ["tenantId", "customer", "customerId", "customerUid"],
  idempotencyKey: ["eventId", "idempotency"],
  orderingKey: ["orderKey", "ordering"],
  deliverAt: ["sendAt", "notBefore"],
  timeoutSeconds: ["timeout", "timeoutMs"],
  maxRetries: ["retries"],
  query: ["params"],
  body: ["json"],
};

const warned = new Set<string>();

/** Warn once about each unknown field that resembles a `known` option that is absent. */
export function warnOfMisspellings(options: object | null | undefined, known: readonly string[]): void {
  for (const given of Object.keys(options ?? {})) {
    if (known.includes(given) || warned.has(given)) continue;
    const meant = known.find((name) => resembles(given, name) && (options as Record<string, unknown>)[name] == null);
    if (!meant) continue;
    warned.add(given);
    console.warn(`relay-webhooks-client ignores the option \`${given}\`. Did you mean \`${meant}\`?`);
  }
}

function resembles(given: string, name: string): boolean {
  const plain = given.toLowerCase().replace(/[_-]/g, "");
  const isSynonym = SYNONYMS[name]?.some((each) => each.toLowerCase() === plain);
  return isSynonym || isWithinOneTypo(plain, name.toLowerCase());
}

/** Return whether the words differ by at most one added, missing or changed letter, or one swap. */
function isWithinOneTypo(a: string, b: string): boolean {
  if (a && a[0] === b[0]) return isWithinOneTypo(a.slice(1), b.slice(1));
  return a.slice(1) === b || a === b.slice(1) || a.slice(1) === b.slice(1) || a === `${b[1]}${b[0]}${b.slice(2)}`;
}
