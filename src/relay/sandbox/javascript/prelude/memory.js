// Note the memory limit and a BigInt that was used as a number, even if the script catches the error.
// This hook also has to format the stack. It cannot run after a stack overflow, so that error has no line.
var __outOfMemory = false, __caughtBigInt, __bigIntError;
Error.prepareStackTrace = (error, frames) => {
  __outOfMemory ||= error instanceof InternalError && error.message.startsWith("out of memory");
  if (error instanceof TypeError && /^(cannot convert BigInt to n|bigint )/i.test(error.message)) {
    __caughtBigInt = true;
    __bigIntError ??= error;
  }
  return frames.map((frame) => {
    const place = frame.isNative() ? "native" : `<input>:${frame.getLineNumber()}:${frame.getColumnNumber()}`;
    return `    at ${frame.getFunctionName() ?? "<anonymous>"} (${place})\n`;
  }).join("");
};
// Calling a missing method would throw an error that does not mention BigInts.
BigInt.prototype.toFixed = BigInt.prototype.toPrecision = BigInt.prototype.toExponential = function () { return +this; };
