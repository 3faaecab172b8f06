// Return the first requested locale in its usual spelling. The default is en-US, and "und" is an unknown language.
(locales) => {
  const TAG = /^([a-z]{2,3}|[a-z]{5,8})((?:-[a-z\d]{1,8}){0,20})$/i;
  const [tag = "en-US"] = Array.isArray(locales) ? locales : [locales];
  if (tag == "default") return "en-US";
  if (!TAG.test(tag)) __invalid("locale", tag, tag === null ? TypeError : RangeError);
  const [, language = "und", region = ""] = TAG.exec(`${tag}`.replaceAll("_", "-")) ?? [];
  return language.toLowerCase() + region.toUpperCase();
}
