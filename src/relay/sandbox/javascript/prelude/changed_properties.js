// List the properties of the handler's result that its input lacked, and `eventType` if it changed.
(properties) => {
  const given = JSON.parse(properties), result = Object(__result);
  globalThis.__changed = Object.keys(result)
    .filter((name) => name == "eventType" ? result[name] !== given[name] : !Object.hasOwn(given, name))
    .slice(0, 10).map((name) => name.slice(0, 64).toWellFormed());
}
