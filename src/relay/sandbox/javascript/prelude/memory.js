// Note the memory limit and a BigInt that was used as a number, even if the script catches the error.
// This hook also has to format the stack. It cannot run after a stack overflow, so that error has no line.
var __outOfMemory = false, __mixed;
Error.prepareStackTrace = (error, frames) => {
  __outOfMemory ||= error instanceof InternalError && error.message.startsWith("out of memory");
  if (error instanceof TypeError && /^(cannot convert BigInt to n|bigint arg)/.test(error.message)) __mixed = true;
  return frames.map((frame) => {
    const place = frame.isNative() ? "native" : `<input>:${frame.getLineNumber()}:${frame.getColumnNumber()}`;
    return `    at ${frame.getFunctionName() ?? "<anonymous>"} (${place})\n`;
  }).join("");
};
