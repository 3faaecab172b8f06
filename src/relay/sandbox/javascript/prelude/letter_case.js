// Change the case of text. Only four languages have rules of their own.
(text, locale, _, method) => {
  const language = locale.split("-")[0], isUpper = method == "toLocaleUpperCase";
  if (language == "tr" || language == "az") {
    text = isUpper ? text.replaceAll("i", "\u0130") : text.replace(/\u0130|I\u0307/g, "i").replaceAll("I", "\u0131");
  }
  const hasOwnRule = language == "el" && isUpper && /\p{Script=Greek}\p{M}/u.test(text.normalize("NFD"))
    || language == "lt" && /[ij]\p{M}*[\u0300-\u0314]/iu.test(text.normalize("NFD"));
  if (hasOwnRule) __warn(`${method} lacks the rules for these accents in ${language}, so it kept them.`);
  return isUpper ? text.toUpperCase() : text.toLowerCase();
}
