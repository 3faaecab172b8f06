// Compare text as Unicode's default collation does: by letters, then by accents, then by case.
// It knows the order of ASCII, accented Latin letters, Russian letters and common Chinese characters. Others sort by
// code point. U+F8F0 stands for the accent that tells a ligature from its two letters.
// A locale with an unknown order gets the English one.
(() => {
  const SYMBOLS = "_-\u2013\u2014,;:!\u00a1?\u00bf.'\u2018\u2019\"\u201c\u201d\u00ab\u00bb()[]{}@*/\\&#%`^"
    + "\u00b0\u00a9\u00ae+<=>|~$\u00a3\u00a5\u20ac";
  const ACCENTS = "\u0301\u0300\u0306\u0302\u030c\u030a\u0308\u030b\u0303\u0307\u0338\u0327\u0328\u0304\u0335"
    + "\u0309\u031b\u0323\uf8f0";
  const LETTERS = {
    "\u00f8": "o\u0338", "\u00d8": "O\u0338", "\u0142": "l\u0335", "\u0141": "L\u0335", "\u00df": "s\uf8f0s",
    "\u00e6": "a\uf8f0e", "\u00c6": "A\uf8f0E", "\u0153": "o\uf8f0e", "\u0152": "O\uf8f0E",
    "\u0111": "d\u0335", "\u0110": "D\u0335", "\u0127": "h\u0335", "\u0126": "H\u0335",
    "\u0438\u0306": "\u0439", "\u0418\u0306": "\u0419",
  };
  const LETTER = RegExp(Object.keys(LETTERS).join("|"), "g"), UNKNOWN = /[^\0-\x7f\u0430-\u044f\u4e00-\u9fa5]/;
  const DEFAULT_ORDER = /^(en|de|fr(?!-CA)|it|nl|pt)\b/, DEFAULT_ASCII_ORDER = /^(es|fi|ja|ko|pl|ru|sv|zh)\b/;
  const LEVELS = { base: [], accent: [accents], case: [cases], variant: [accents, cases] };
  const keys = [new Map(), new Map()], tags = new Map(), code = String.fromCharCode;
  let hasUnknown = false;
  const decompose = (text) => text.normalize("NFD").replace(LETTER, (letter) => LETTERS[letter]);

  // White space, digits and letters are their own weights. Symbols sort before digits, and accents have no weight here.
  function weight(character) {
    if (SYMBOLS.includes(character)) return "!" + code(SYMBOLS.indexOf(character));
    return ACCENTS.includes(character) ? "" : (character < "\x80" ? "\x80" : "") + character;
  }

  function letters(text, isNumeric) {
    let key = keys[+isNumeric].get(text);
    if (key !== undefined) return key;
    key = (/[^\0-\x7f]/.test(text) ? decompose(text) : text).toLowerCase().replace(/[^a-z\d\t-\r ]/g, weight);
    // A number's weight starts with its length.
    if (isNumeric) key = key.replace(/0*(\d+)/g, (_, digits) => String(digits.length).padStart(7, "0") + digits);
    hasUnknown ||= UNKNOWN.test(key);
    keys[+isNumeric].set(text, key);
    return key;
  }

  function accents(text) {
    return text.replace(/[^]/g, (each) => code(ACCENTS.indexOf(each) + 1));
  }

  function cases(text) {
    return text.replace(/[^]/g, (each) => ACCENTS.includes(each) ? "" : +(each != each.toLowerCase()));
  }

  // Return whether a character without a known weight decides the order.
  function isUnknown(left, right) {
    let index = 0;
    while (index < left.length && left[index] == right[index]) index++;
    return UNKNOWN.test(left.charAt(index) + right.charAt(index));
  }

  function checkArguments(text, locales, { sensitivity = "variant", collation, usage = "sort" }) {
    const locale = tags.get(locales) ?? tags.set(locales, __require("locale_tag")(locales)).get(locales);
    const isDefault = DEFAULT_ORDER.test(locale) || DEFAULT_ASCII_ORDER.test(locale) && !/[^\0-\x7f]/.test(text);
    if (!isDefault || locale.includes("-U-")) __warn(`localeCompare lacks the order of ${locale}, so it used English.`);
    if (!LEVELS[sensitivity]) __invalid("sensitivity", sensitivity);
    if (collation || usage != "sort") __warn("localeCompare ignores the options collation and usage.");
  }

  return (left, right, locales, options) => {
    if (left == right) return 0;
    if (locales !== undefined || options !== undefined) checkArguments(left + right, locales, options ?? {});
    if (options?.ignorePunctuation) [left, right] = [left, right].map((text) => text.replace(/[\s\p{P}]/gu, ""));
    const isNumeric = !!options?.numeric, leftKey = letters(left, isNumeric), rightKey = letters(right, isNumeric);
    if (hasUnknown && isUnknown(leftKey, rightKey)) {
      __warn("localeCompare lacks the order of some characters, so it sorted them by code point.");
    }
    if (leftKey != rightKey) return leftKey < rightKey ? -1 : 1;
    [left, right] = [left, right].map((text) => decompose(isNumeric ? text.replace(/\d+/g, "0") : text));
    for (const level of LEVELS[options?.sensitivity] ?? LEVELS.variant) {
      const sign = level == cases && options?.caseFirst == "upper" ? -1 : 1;
      if (level(left) != level(right)) return level(left) < level(right) ? -sign : sign;
    }
    return 0;
  };
})()
