// Format a date for a locale and a time zone, as Node.js does. If the format is unknown, use the order of ISO 8601.
// That fallback keeps the requested time zone, and has English names. Styles and `hour12` work only in English.
(() => {
  const MONTHS = "January February March April May June July August September October November December".split(" ");
  const WEEKDAYS = "Sunday Monday Tuesday Wednesday Thursday Friday Saturday".split(" ");
  // Each row has the numeric date, the text between it and the time, and the hour. A doubled letter pads with a zero.
  const PATTERNS = {
    "en-US": ["m/d/y", ", ", "h"], "en-GB": ["dd/mm/y", ", ", "HH"], "en-CA": ["y-mm-dd"], "en-AU": ["dd/mm/y"],
    "de-DE": ["d.m.y", ", ", "HH"], "fr-FR": ["dd/mm/y", " ", "HH"], "es-ES": ["d/m/y", ", ", "H"],
    "it-IT": ["dd/mm/y", ", ", "HH"], "nl-NL": ["d-m-y", ", ", "HH"], "pt-BR": ["dd/mm/y", ", ", "HH"],
    "sv-SE": ["y-mm-dd", " ", "HH"], "ru-RU": ["dd.mm.y", ", ", "HH"], "ja-JP": ["y/m/d", " ", "H"],
    "zh-CN": ["y/m/d", " ", "HH"],
  };
  const N = "numeric", PADDED = "2-digit", LONG_DATE = { year: N, month: "long", day: N };
  const DATE_STYLES = {
    full: { ...LONG_DATE, weekday: "long" }, long: LONG_DATE, medium: { ...LONG_DATE, month: "short" },
    short: { year: PADDED, month: N, day: N },
  };
  const CLOCK = { hour: N, minute: N, second: N };
  const TIME_STYLES = { long: { ...CLOCK, timeZoneName: "short" }, medium: CLOCK, short: { hour: N, minute: N } };
  const NUMBER = [N, PADDED], NAME = ["long", "short"];
  const ALLOWED = {
    year: NUMBER, month: [...NUMBER, ...NAME], day: NUMBER, weekday: NAME, hour: NUMBER, minute: NUMBER, second: NUMBER,
    dateStyle: Object.keys(DATE_STYLES), timeStyle: Object.keys(TIME_STYLES), timeZoneName: ["short"],
    hourCycle: ["h12", "h23"], calendar: ["gregory"], numberingSystem: ["latn"],
    era: [], dayPeriod: [], fractionalSecondDigits: [],
  };
  class UnknownFormat { constructor(what) { this.what = what; } }
  const giveUp = (what) => { throw new UnknownFormat(what); };
  const pad = (number, isPadded = true) => String(number).padStart(isPadded ? 2 : 1, "0");
  const hasDate = (fields) => fields.weekday || fields.year || fields.month || fields.day;
  const hasTime = (fields) => fields.hour || fields.minute || fields.second;

  // Return the offset in milliseconds, or nothing if the time zone is unknown.
  function findOffset({ timeZone, timezone }, time) {
    if (timezone && !timeZone) return __warn("The option is spelled timeZone. Relay showed the time in UTC.");
    const zone = timeZone === undefined ? "UTC" : `${timeZone}`;
    if (/^(Etc\/)?(UTC|GMT)$/i.test(zone)) return 0;
    const [, sign, hours, minutes] = /^([+-])([01]\d|2[0-3]):?([0-5]\d)?$/.exec(zone) ?? [];
    if (sign) return (sign + (hours * 60 + +(minutes ?? 0))) * 60000;
    const found = /^[\w/+-]{1,64}$/.test(zone) ? __python("__utcOffset")(zone, time) : null;
    return found ?? __invalid("timeZone", zone);
  }

  function resolveFields(options, method, locale) {
    const { dateStyle, timeStyle } = options, kind = method.slice(8, -6);
    if (dateStyle || timeStyle) {
      const isWrongMethod = kind == "Date" && timeStyle || kind == "Time" && dateStyle;
      if (isWrongMethod || hasDate(options) || hasTime(options) || options.timeZoneName) {
        __invalid("combination of options", `${method} with ${Object.keys(options)}`, TypeError);
      }
      const year = dateStyle && locale == "en-GB" ? { year: N } : {};
      const date = dateStyle && (DATE_STYLES[dateStyle] ?? LONG_DATE);
      return { ...options, ...date, ...timeStyle && (TIME_STYLES[timeStyle] ?? TIME_STYLES.long), ...year };
    }
    const isEmpty = !hasDate(options) && !hasTime(options);
    const needsDate = kind ? kind == "Date" && !hasDate(options) : isEmpty;
    const needsTime = kind ? kind == "Time" && !hasTime(options) : isEmpty;
    return { ...options, ...needsDate && { year: N, month: N, day: N }, ...needsTime && CLOCK };
  }

  function formatDate(date, locale, { weekday, year, month, day }) {
    const isEnglish = locale == "en-US" || locale == "en-GB", isBritish = locale == "en-GB";
    const name = (text, width) => width == "long" ? text : text.slice(0, isBritish && text == "September" ? 4 : 3);
    const y = year && String(date.getUTCFullYear()).slice(year == N ? 0 : 2), m = date.getUTCMonth() + 1;
    const d = day && pad(date.getUTCDate(), day == PADDED);
    const dayName = weekday && name(WEEKDAYS[date.getUTCDay()], weekday);
    const count = [weekday, year, month, day].filter(Boolean).length;
    if (isEnglish && count == 1) {
      return dayName ?? y ?? d ?? (NAME.includes(month) ? name(MONTHS[m - 1], month) : pad(m, month != N));
    }
    if (isEnglish && NAME.includes(month) && (day || !weekday)) {
      const monthName = name(MONTHS[m - 1], month);
      const parts = isBritish ? [d, monthName, y] : [monthName, d && y ? d + "," : d, y];
      return (weekday ? dayName + (isBritish && !year ? " " : ", ") : "") + parts.filter(Boolean).join(" ");
    }
    const isNumeric = NUMBER.includes(month)
      && (isEnglish ? day && (year || !isBritish || !weekday) : !weekday && year == N && month == day);
    if (!isNumeric || isBritish && month != day) giveUp(`these fields in ${locale}`);
    const values = { y, m: pad(m, month != N), mm: pad(m), d, dd: pad(d) };
    const pattern = year ? PATTERNS[locale][0] : PATTERNS[locale][0].replace("/y", "");
    return (weekday ? dayName + ", " : "") + pattern.replace(/\w+/g, (key) => values[key]);
  }

  function formatTime(date, locale, fields) {
    const { hour, minute, second, hourCycle, timeStyle } = fields;
    const usual = PATTERNS[locale][2], hours = date.getUTCHours();
    const hour12 = fields.hour12 ?? (hourCycle ? hourCycle == "h12" : usual == "h");
    const isEnglish = locale == "en-US" || locale == "en-GB";
    if (!usual || !hour || second && !minute || !isEnglish && (hour12 || !minute)) giveUp(`these fields in ${locale}`);
    if (timeStyle && hour12 != (usual == "h")) giveUp("both timeStyle and this hour cycle");
    const rest = (minute ? ":" + pad(date.getUTCMinutes()) : "") + (second ? ":" + pad(date.getUTCSeconds()) : "");
    if (!hour12) return pad(hours, usual != "H" || hour == PADDED) + rest;
    const period = hours < 12 ? " AM" : " PM";
    return pad(hours % 12 || 12, hour == PADDED) + rest + (locale == "en-GB" ? period.toLowerCase() : period);
  }

  function formatInLocale(date, locale, options, fields) {
    const { timeZone = "UTC", dateStyle, timeStyle } = options;
    if (!PATTERNS[locale]) giveUp(`the locale ${locale}`);
    if ((dateStyle || timeStyle) && !/^en-(US|GB)$/.test(locale)) giveUp(`dateStyle or timeStyle in ${locale}`);
    for (const name in ALLOWED) {
      if (options[name] !== undefined && !ALLOWED[name].includes(options[name])) giveUp(`this ${name}`);
    }
    if (fields.timeZoneName && !(/^(Etc\/)?UTC$/i.test(timeZone) && locale == "en-US")) {
      giveUp("this timeZoneName");
    }
    if (!(date.getUTCFullYear() >= 1000 && date.getUTCFullYear() <= 9999)) giveUp("a year before 1000 or after 9999");
    if (fields.timeZoneName && !hasTime(fields)) giveUp("timeZoneName but no time");
    if (!hasTime(fields)) return formatDate(date, locale, fields);
    // Whether a locale pads a numeric hour depends on the other fields in irregular ways.
    if (locale != "en-US" && (options.hour == N || !options.hour && hasDate(options)) && !options.hour12) {
      giveUp(`an hour other than "2-digit" in ${locale}`);
    }
    const clock = formatTime(date, locale, fields) + (fields.timeZoneName ? " UTC" : "");
    if (!hasDate(fields)) return clock;
    if (!fields.month || !fields.day) giveUp("a time and only part of a date");
    return formatDate(date, locale, fields) + (fields.month == "long" ? " at " : PATTERNS[locale][1]) + clock;
  }

  function formatIso(date, offset, fields) {
    const { weekday, year, month, day, hour, minute, second, fractionalSecondDigits: digits, timeZoneName } = fields;
    const [isoDate, isoTime] = date.toISOString().split("T");
    // A single field stays single, because scripts compare it, or build their own text from it.
    if ([weekday, year, month, day, hour, minute, second, digits, timeZoneName].filter(Boolean).length == 1) {
      if (hasTime(fields)) return isoTime.substr(hour ? 0 : minute ? 3 : 6, 2);
      return formatDate(date, "en-US", { weekday, year: year && N, month: month == "narrow" ? "short" : month, day });
    }
    const distance = new Date(Math.abs(offset)).toISOString().slice(11, 19).replace(/:00$/, "");
    return [
      weekday && WEEKDAYS[date.getUTCDay()],
      day ? isoDate : (year || month) && `${MONTHS[date.getUTCMonth()]} ${date.getUTCFullYear()}`,
      hasTime(fields) && isoTime.slice(0, digits ? 12 : second ? 8 : 5),
      timeZoneName && (offset ? `UTC${offset < 0 ? "-" : "+"}${distance}` : "UTC"),
    ].filter(Boolean).join(" ");
  }

  return (time, tag, options, method) => {
    if (time != time) return "Invalid Date";
    const locale = Object.keys(PATTERNS).find((each) => each.startsWith(tag + "-")) ?? tag;
    const fields = resolveFields(options, method, locale), offset = findOffset(options, time);
    const date = new Date(time + offset);
    // Without the offset, even the day is uncertain, so show the whole instant.
    if (isNaN(date)) return formatIso(new Date(time), 0, { ...LONG_DATE, ...TIME_STYLES.long });
    try {
      return formatInLocale(date, locale, options, fields);
    } catch (error) {
      if (!(error instanceof UnknownFormat)) throw error;
      __warn(`Relay has no date format for ${error.what}. It used ISO dates, 24-hour times and English names.`);
      return formatIso(date, offset, fields);
    }
  };
})()
