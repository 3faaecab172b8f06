// `structuredClone`.
(() => {
  function shell(value, type, copy) {
    if (type == "Object") return {};
    if (type == "Array") return new Array(value.length);
    if (type == "Map" || type == "Set") return new globalThis[type]();
    if (type == "Date") return new Date(value.getTime());
    if (type == "RegExp") return new RegExp(value);
    if (type == "ArrayBuffer") return value.slice(0);
    if (["Boolean", "Number", "String", "BigInt"].includes(type)) return Object(value.valueOf());
    if (ArrayBuffer.isView(value)) {
      return new globalThis[type](copy(value.buffer), value.byteOffset, value.length ?? value.byteLength);
    }
    if (type != "Error") throw new DOMException(`A ${type} cannot be cloned.`, "DataCloneError");
    const name = /^(Eval|Range|Reference|Syntax|Type|URI)Error$/.test(value.name) ? value.name : "Error";
    return globalThis[name](value.message, "cause" in value ? { cause: copy(value.cause) } : {});
  }

  function structuredClone(root, options) {
    if (options?.transfer?.length) __reject("structuredClone does not support transfer. Remove the option.");
    const copies = new Map(), byPlace = globalThis.__exact?.byPlace;
    const copy = (value) => {
      if (typeof value == "symbol") throw new DOMException("A Symbol cannot be cloned.", "DataCloneError");
      if (Object(value) !== value || globalThis.__exact?.isBoxed?.(value)) return value;
      if (copies.has(value)) return copies.get(value);
      const type = Object.prototype.toString.call(value).slice(8, -1), result = shell(value, type, copy);
      copies.set(value, result);
      if (byPlace?.has(value)) byPlace.set(result, byPlace.get(value));
      if (type == "Map") for (const [key, item] of value) result.set(copy(key), copy(item));
      if (type == "Set") for (const item of value) result.add(copy(item));
      if (type != "Object" && type != "Array") return result;
      for (const key of Object.keys(value)) {
        // Assigning to `__proto__` would set the prototype.
        if (key == "__proto__") {
          Object.defineProperty(result, key, { writable: true, enumerable: true, configurable: true });
        }
        result[key] = copy(value[key]);
      }
      return result;
    };
    return copy(root);
  }

  return { structuredClone };
})()
