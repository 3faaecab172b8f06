var __modules = {}, __warnings = [], __isLenient, __needsPython;
// Compile a module on first use.
var __require = (name) => __modules[name] ??= (0, eval)(globalThis["__source_" + name]);
// Report a difference from Node.js in the preview.
var __warn = (text) => { if (__warnings.length < 10 && !__warnings.includes(text)) __warnings.push(text); };
// Throw for a missing feature. A `catch` that was written for bad input would hide it, so also warn.
var __reject = (text) => { __warn(text); throw RangeError(text); };
// Throw as Node.js does. If the script does not catch the error, the engine runs it again, and this only warns.
var __invalid = (name, value, type = RangeError) => {
  const text = `Invalid ${name} for formatting: ${JSON.stringify(String(value).slice(0, 64))}.`;
  if (!__isLenient) throw type(text);
  __warn(text + " Relay used a fallback. To choose your own, catch the error.");
};
// Return a function of the worker. If this run lacks them, the engine discards its result and starts again.
var __python = (name) => { if (globalThis[name]) return globalThis[name]; throw __needsPython = true; };
