// The engine ignores locales and options. Pass calls that have them to modules that honor them or warn.
// An invalid locale, currency or time zone throws, as in Node.js. If the script does not catch that, Relay falls back.
(() => {
  const wrap = (type, method, module) => {
    const native = type.prototype[method];
    type.prototype[method] = function (locales, options) {
      if (locales === undefined && options === undefined) {
        // The engine is right about dates and letters, but neither groups nor rounds a number.
        if (module != "number_format") return native.call(this);
        // Most numbers need only commas, which spares them the time to compile the module.
        const text = `${this}`;
        if (/^-?\d+(\.\d{1,3})?$/.test(text) && text != "0") return text.replace(/\B(?=(\d{3})+(\.|$))/g, ",");
      }
      return __require(module)(this.valueOf(), __require("locale_tag")(locales), options ?? {}, method);
    };
  };
  if (Date) for (const part of ["", "Date", "Time"]) wrap(Date, `toLocale${part}String`, "date_format");
  for (const type of [Number, BigInt]) wrap(type, "toLocaleString", "number_format");
  for (const method of ["toLocaleUpperCase", "toLocaleLowerCase"]) wrap(String, method, "letter_case");
  Array.prototype.toLocaleString = Uint8Array.prototype.__proto__.toLocaleString = function (locales, options) {
    return Array.from(this, (item) => item?.toLocaleString(locales, options)).join();
  };
  let compare;
  String.prototype.localeCompare = function (other, locales, options) {
    return (compare ??= __require("collation"))(`${this}`, `${other}`, locales, options);
  };
})();
