// A reviver that parses an integer as a BigInt if a number cannot hold it exactly.
(key, value, { source }) =>
  typeof value == "number" && !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? BigInt(source) : value
