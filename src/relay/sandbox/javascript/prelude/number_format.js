// Format a number or a BigInt for a locale, as Node.js does. If the format is unknown, use a plainer one.
// The plainer one writes 1.234 as 1.2340, so that it cannot be mistaken for 1234. An unknown currency symbol becomes
// its code, and an unknown rounding option keeps every digit. `percent` works only in English.
(() => {
  // Each row has the group separator, the decimal separator, and the fewest digits that are grouped.
  const SEPARATORS = [
    [/^(en(-(US|GB|CA|AU|NZ|IE|SG))?|ja(-JP)?|ko(-KR)?|zh(-CN|-TW)?|es-MX)$/, ",", ".", 4],
    [/^(de(-DE)?|nl(-NL)?|pt(-BR)?|da(-DK)?|tr(-TR)?|id(-ID)?)$/, ".", ",", 4],
    [/^(es(-ES)?|it(-IT)?)$/, ".", ",", 5],
    [/^fr(-FR)?$/, "\u202f", ",", 4],
    [/^(ru(-RU)?|uk(-UA)?|cs(-CZ)?)$/, "\u00a0", ",", 4],
    [/^pl(-PL)?$/, "\u00a0", ",", 5],
    [/^(en-IN|hi(-IN)?)$/, ",", ".", 4],
  ];
  // The currencies that do not have two decimals.
  const DECIMALS = [
    [0, "AFN ALL BIF CLP COP DJF GNF HUF IDR IQD IRR ISK JPY KMF KPW KRW LAK LBP MGA MMK PKR PYG RWF SLL SOS SYP"],
    [0, "UGX UYI VND VUV XAF XOF XPF YER"], [3, "BHD JOD KWD LYD OMR TND"], [4, "CLF UYW"],
  ];
  const SYMBOLS = {
    USD: "$", EUR: "\u20ac", GBP: "\u00a3", JPY: "\u00a5", INR: "\u20b9", CAD: "CA$", AUD: "A$", NZD: "NZ$", BRL: "R$",
    MXN: "MX$", HKD: "HK$",
  };
  const FRENCH = {
    USD: "$US", GBP: "\u00a3GB", JPY: "JPY", CAD: "$CA", AUD: "$AU", NZD: "$NZ", MXN: "$MX", HKD: "HKD",
  };
  // Each row has the place of the symbol, and the symbols that differ from the American ones.
  const CURRENCIES = [
    [/^en(-US)?$/, "@#"], [/^en-GB$/, "@#", { USD: "US$", JPY: "JP\u00a5" }], [/^en-IN$/, "@#", { JPY: "JP\u00a5" }],
    [/^de(-DE)?$/, "#\u00a0@", { AUD: "AU$" }], [/^fr(-FR)?$/, "#\u00a0@", FRENCH],
    [/^pt(-BR)?$/, "@\u00a0#", { USD: "US$", JPY: "JP\u00a5", AUD: "AU$" }],
  ];
  // The options of which only the default is supported.
  const APPEARANCE = {
    signDisplay: "auto", currencySign: "standard", trailingZeroDisplay: "auto", numberingSystem: "latn",
  };
  const PRECISION = {
    notation: "standard", roundingMode: "halfExpand", roundingPriority: "auto", roundingIncrement: 1,
    minimumSignificantDigits: undefined, maximumSignificantDigits: undefined,
  };
  const MAX_DIGITS = 100, CODE = /^[A-Z]{3}$/;
  const warn = (what, result) => __warn(`Relay has no number format for ${what}, so it ${result}.`);

  function usesAny(defaults, options, result) {
    const names = Object.keys(defaults).filter((name) => (options[name] ?? defaults[name]) !== defaults[name]);
    for (const name of names) warn(`the option ${name}`, result);
    return names.length > 0;
  }

  // Round the shortest decimal text of `value * 10 ** shift`, half away from zero.
  function round(value, shift, places) {
    const [, whole, fraction = "", exponent = 0] = /(\d+)(?:\.(\d+))?(?:e(.+))?/.exec(value);
    const power = +exponent + shift + places - fraction.length, scale = 10n ** BigInt(Math.abs(power));
    const digits = BigInt(whole + fraction);
    const text = String(power < 0 ? (digits + scale / 2n) / scale : digits * scale).padStart(places + 1, "0");
    return [text.slice(0, text.length - places), text.slice(text.length - places)];
  }

  function currencyPattern(locale, code, { currency, currencyDisplay = "symbol" }) {
    if (!CODE.test(code)) __invalid("currency", currency, currency === undefined ? TypeError : RangeError);
    if (!code) return "#";
    const [, place, own] = CURRENCIES.find(([tags]) => tags.test(locale)) ?? [];
    const symbol = place && currencyDisplay == "symbol" && (own?.[code] ?? SYMBOLS[code]);
    if (symbol) return place.split("@").join(symbol);
    if (CODE.test(code) && !(place && currencyDisplay == "code")) warn(`${code} in ${locale}`, "showed the code");
    return (place ?? "@#").replace("@#", "@\u00a0#").split("@").join(code.replaceAll("#", ""));
  }

  function pattern(locale, { style = "decimal", unit }) {
    if (style == "percent") {
      if (!/^en\b/.test(locale)) warn(`percentages in ${locale}`, "appended %");
      return "#%";
    }
    if (style == "unit" && unit) {
      warn("units", "appended the unit's name");
      return "# " + `${unit}`.replaceAll("#", "");
    }
    if (style != "decimal") __invalid("style", style);
    return "#";
  }

  function usualDigits(style, code) {
    if (style != "currency") return [0, style == "percent" ? 0 : 3];
    if (!CODE.test(code)) return [2, MAX_DIGITS];
    const [digits = 2] = DECIMALS.find(([, codes]) => codes.includes(code)) ?? [];
    return [digits, digits];
  }

  function fractionDigits(options, code) {
    const [fewest, most] = usualDigits(options.style, code);
    let { minimumFractionDigits: min, maximumFractionDigits: max } = options;
    min = Math.floor(min ?? Math.min(fewest, max ?? fewest));
    max = Math.floor(max ?? Math.max(min, most));
    if (!(0 <= min && min <= max && max <= MAX_DIGITS)) {
      __invalid("number of fraction digits", `${min} to ${max}`);
      return [fewest, MAX_DIGITS];
    }
    return [min, usesAny(PRECISION, options, "showed every digit") ? MAX_DIGITS : max];
  }

  function formatDigits(value, locale, options, [min, max]) {
    const { style, useGrouping = "auto", minimumIntegerDigits = 1 } = options;
    let [, group, point = ".", fewest] = SEPARATORS.find(([tags]) => tags.test(locale)) ?? [];
    if (!group) warn(`the locale ${locale}`, "used a decimal point and no grouping");
    // A leading code looks English, so KWD 1,234 must not mean a little over one dinar.
    if (point == "," && style == "currency" && !CURRENCIES.some(([tags]) => tags.test(locale))) {
      [group, point] = ["", "."];
    }
    if (typeof value == "number" && !isFinite(value)) return isNaN(value) ? "NaN" : "\u221e";
    let [whole, fraction] = round(value, style == "percent" ? 2 : 0, max);
    whole = whole.padStart(minimumIntegerDigits, "0");
    fraction = fraction.replace(/0+$/, "").padEnd(min, "0");
    // In many countries, 1.234 means 1234.
    if (!group && fraction.length == 3 && whole > 0 && whole < 1000) fraction += "0";
    if (group && useGrouping && whole.length >= ({ true: 4, always: 4, min2: 5 }[useGrouping] ?? fewest)) {
      whole = whole.replace(/^hi|-IN/.test(locale) ? /\B(?=(\d\d)*\d{3}$)/g : /\B(?=(\d{3})+$)/g, group);
    }
    return whole + (fraction && point + fraction);
  }

  return (value, locale, options) => {
    usesAny(APPEARANCE, options, "ignored it");
    const code = String(options.currency ?? "").toUpperCase();
    const template = options.style == "currency" ? currencyPattern(locale, code, options) : pattern(locale, options);
    const text = template.split("#").join(formatDigits(value, locale, options, fractionDigits(options, code)));
    return value < 0 || Object.is(value, -0) ? "-" + text : text;
  };
})()
