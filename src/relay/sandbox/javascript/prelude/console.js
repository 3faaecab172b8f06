// Return a `console` that keeps its first lines in `__logs`, where the worker finds them even after an error.
(maxLines, maxLength) => {
  const lines = globalThis.__logs = [];
  const format = (value) => {
    try {
      return typeof value == "object" && !(value instanceof Error) ? JSON.stringify(value) : String(value);
    } catch (error) {
      return `[${error.message}]`;
    }
  };
  const log = (...values) => {
    if (lines.length < maxLines) lines.push(values.map(format).join(" ").slice(0, maxLength).toWellFormed());
  };
  return { log, debug: log, info: log, warn: log, error: log };
}
