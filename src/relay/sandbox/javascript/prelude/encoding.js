// `TextEncoder` and `TextDecoder`. The worker decodes charsets other than UTF-8.
(() => {
  // Match a valid sequence of bytes, or else the bytes that one replacement character stands for.
  // An underscore is any continuation byte.
  const START3 = "(?:\\xe0[\\xa0-\\xbf]|\\xed[\\x80-\\x9f]|[\\xe1-\\xec\\xee\\xef]_)";
  const START4 = "(?:\\xf0[\\x90-\\xbf]|\\xf4[\\x80-\\x8f]|[\\xf1-\\xf3]_)";
  const PATTERN = `([\\xc2-\\xdf]_|${START3}_|${START4}__)|${START3}|${START4}_?|[\\x80-\\xff]`;
  const SEQUENCE = RegExp(PATTERN.replaceAll("_", "[\\x80-\\xbf]"), "g");

  // The argument has one character for each byte.
  function decodeBytes(bytes, isFatal) {
    return bytes.replace(SEQUENCE, (_, valid) => {
      if (!valid && isFatal) throw TypeError("The data is not valid UTF-8.");
      return valid ? decodeURIComponent(escape(valid)) : "\ufffd";
    });
  }

  class TextEncoder {
    get encoding() { return "utf-8"; }
    encode(text = "") {
      const bytes = unescape(encodeURIComponent(`${text}`.toWellFormed())), result = new Uint8Array(bytes.length);
      for (let index = 0; index < bytes.length; index++) result[index] = bytes.charCodeAt(index);
      return result;
    }
    encodeInto() { __reject("encodeInto is not supported. Use encode."); }
  }

  class TextDecoder {
    #encoding;
    #options;
    constructor(label = "utf-8", options) {
      label = `${label}`.trim().toLowerCase();
      this.#encoding = /^utf-?8$/.test(label) ? "utf-8" : /^[\w-]{1,32}$/.test(label) && __python("__charset")(label);
      if (!this.#encoding) __reject("TextDecoder does not know this charset. Use a name such as windows-1252.");
      this.#options = { ...options };
    }
    get encoding() { return this.#encoding; }
    get fatal() { return !!this.#options.fatal; }
    get ignoreBOM() { return !!this.#options.ignoreBOM; }
    decode(data = new ArrayBuffer(0), options) {
      if (options?.stream) __reject("TextDecoder does not support stream. Decode all the bytes in one call.");
      if (!ArrayBuffer.isView(data) && !(data instanceof ArrayBuffer)) throw TypeError("decode needs a Uint8Array.");
      const bytes = new Uint8Array(data.buffer ?? data, data.byteOffset, data.byteLength);
      const text = this.#encoding == "utf-8" ? decodeBytes(atob(bytes.toBase64()), this.fatal)
        : JSON.parse(__python("__decode")(bytes.toBase64(), this.#encoding, this.fatal));
      if (text === null) throw TypeError(`The data is not valid ${this.#encoding}.`);
      return this.ignoreBOM ? text : text.replace(/^\ufeff/, "");
    }
  }

  return { TextEncoder, TextDecoder, decodeBytes };
})()
