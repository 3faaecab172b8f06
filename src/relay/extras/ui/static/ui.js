// Enhances the components in macros.html: copy buttons, times and pickers. Content that is added later is enhanced too.
(() => {
  // ---- Copy buttons ----

  // The clipboard API is unavailable over plain HTTP from another host, and in a frame without the permission.
  const copyBySelection = (text) => {
    const focused = document.activeElement;
    const area = Object.assign(document.createElement("textarea"), { value: text, className: "visually-hidden" });
    focused.after(area);
    area.select();
    // A text area changes carriage returns, so replace what it would copy.
    area.addEventListener("copy", (event) => {
      event.clipboardData.setData("text/plain", text);
      event.preventDefault();
    });
    const isCopied = document.execCommand("copy");
    area.remove();
    focused.focus();
    return isCopied;
  };
  const copy = async (text) =>
    navigator.clipboard?.writeText(text).then(() => true, () => copyBySelection(text)) ?? copyBySelection(text);

  const FEEDBACK_MS = 2000;
  document.addEventListener("click", async (event) => {
    const button = event.target.closest("button[data-copy], button[data-copy-text], button[data-copy-json]");
    if (!button) return;
    const source = document.getElementById(button.dataset.copy);
    const { copyJson, copyText } = button.dataset;
    const isCopied = await copy(copyJson ? JSON.parse(copyJson) : copyText ?? source.value ?? source.textContent);
    if (button.dataset.copied) return;
    const label = [...button.childNodes];
    button.dataset.copied = isCopied;
    if (label.length) button.textContent = isCopied ? "Copied" : source ? "Select the text to copy it" : "Could not copy";
    setTimeout(() => {
      delete button.dataset.copied;
      button.replaceChildren(...label);
    }, FEEDBACK_MS);
  });

  // ---- Menus ----

  const openMenu = () => document.querySelector("details.menu[open]");
  document.addEventListener("click", ({ target }) => {
    if (openMenu()?.contains(target) === false) openMenu().open = false;
  });
  document.addEventListener("keydown", ({ key }) => {
    if (key !== "Escape" || !openMenu()) return;
    openMenu().querySelector("summary").focus();
    openMenu().open = false;
  });

  // ---- Forms ----

  // Not `form.method`, which a field of that name replaces.
  const isPosted = (form) => form?.matches("[method=post]");

  // A double click would make the browser drop the first response, which may contain a secret that is shown only once.
  // The form can be submitted again after a timeout, or when the user returns to the page.
  const SENDING_MS = 10000;
  const sentAt = new Map();
  document.addEventListener("submit", (event) => {
    if (event.defaultPrevented || !isPosted(event.target)) return;
    if (event.timeStamp - (sentAt.get(event.target) ?? -Infinity) < SENDING_MS) event.preventDefault();
    else sentAt.set(event.target, event.timeStamp);
  });
  window.addEventListener("pageshow", ({ persisted }) => {
    sentAt.clear();
    // After Back, a cached form can be submitted again, like one that was loaded again.
    if (persisted) for (const token of document.querySelectorAll("[name=once]")) token.value += "r";
  });
  // A fast response can put a new form under the second click.
  document.addEventListener("click", (event) => {
    const button = event.target.closest("button");
    if (event.detail > 1 && button?.type === "submit" && isPosted(button.form)) event.preventDefault();
  }, { capture: true });

  // ---- Times ----

  const dateFormat = (options) => new Intl.DateTimeFormat(undefined, {
    month: "short", day: "numeric", hour: "2-digit", minute: "2-digit", second: "2-digit", ...options,
  });
  const THIS_YEAR = dateFormat({}), OTHER_YEAR = dateFormat({ year: "numeric" });
  const WITH_ZONE = dateFormat({ year: "numeric", timeZoneName: "short" });
  const RELATIVE = new Intl.RelativeTimeFormat("en", { style: "short" });
  const UNITS = [[86400, "day"], [3600, "hour"], [60, "minute"], [1, "second"]];
  const MAX_RELATIVE_SECONDS = 30 * 86400, REFRESH_MS = 10000;

  const local = (at) => (at.getFullYear() === new Date().getFullYear() ? THIS_YEAR : OTHER_YEAR).format(at);
  const relative = (at) => {
    const seconds = (at - Date.now()) / 1000;
    if (Math.abs(seconds) > MAX_RELATIVE_SECONDS) return local(at);
    if (seconds > -10 && seconds < 1) return "just now";
    const [size, unit] = UNITS.find(([each]) => Math.abs(seconds) >= each);
    return RELATIVE.format(Math.trunc(seconds / size), unit).replace(".", "");
  };
  const showTime = (element) => {
    const at = new Date(element.dateTime);
    const text = element.dataset.show === "local" ? local(at) : relative(at);
    if (element.textContent !== text) element.textContent = text;
    element.title ||= `${WITH_ZONE.format(at)}\n${at.toISOString()}`;
  };
  setInterval(() => document.querySelectorAll("time[data-show=relative]").forEach(showTime), REFRESH_MS);

  // ---- Pickers ----

  // The input shows local time, and the form submits the same instant in UTC. An unchanged value is submitted as it was.
  const useLocalTime = (input) => {
    const utc = input.defaultValue;
    if (utc) {
      const at = new Date(`${utc}Z`);
      input.value = new Date(at - at.getTimezoneOffset() * 60000).toISOString().slice(0, Math.min(utc.length, 19));
    }
    const initial = input.value;
    const picked = () => input.value && new Date(input.value).toISOString().replace(".000", "");
    input.form.addEventListener("formdata", ({ formData }) => {
      formData.set(input.name, input.value === initial ? input.dataset.utc : picked());
    });
    input.labels[0].querySelector("[data-zone]").textContent = "(local time)";
  };

  const pickEventTypes = (options) => {
    const area = document.getElementById(options.dataset.picks);
    const boxes = [...options.querySelectorAll("[type=checkbox]")];
    const lines = () => area.value.split(/[\s,]+/).filter(Boolean);
    const check = () => {
      const chosen = lines();
      for (const box of boxes) {
        box.disabled = chosen.includes(box.dataset.group);
        box.checked = box.disabled || chosen.includes(box.value);
      }
      const isAll = chosen.includes("*") || (!chosen.length && !boxes.some((box) => box.value === "*"));
      const some = chosen.length ? `Only ${chosen.join(", ")}` : "Select at least one type, or All events.";
      options.querySelector("[data-selection]").textContent = isAll ? "All events. Select types to narrow them down." : some;
    };
    area.closest("details").open = area.matches("[aria-invalid]")
      || lines().some((line) => line !== "*" && !boxes.some((box) => box.value === line));
    area.addEventListener("input", check);
    // Enter would save the form in the middle of a choice, and an empty choice means all events.
    options.addEventListener("keydown", (event) => {
      if (event.key === "Enter") event.preventDefault();
    });
    options.addEventListener("input", ({ target }) => {
      if (target.type === "search") {
        const query = target.value.toLowerCase();
        for (const { parentElement: label } of boxes) label.hidden = !label.textContent.toLowerCase().includes(query);
      } else {
        // Picking a type replaces "*", which would make the choice meaningless. A group replaces its members.
        const members = boxes.filter((box) => box.dataset.group === target.value).map((box) => box.value);
        const others = target.value === "*" ? [] : lines().filter((line) => !["*", target.value, ...members].includes(line));
        area.value = (target.checked ? [...others, target.value] : others).join("\n");
        check();
      }
    });
    check();
  };

  // ---- The script editor ----

  // The gutter lies behind the text, so its mark covers the whole failing line. An edit removes the mark.
  const numberLines = (gutter) => {
    const area = gutter.nextElementSibling;
    const follow = () => { gutter.scrollTop = area.scrollTop; };
    const draw = (failing) => {
      const numbers = area.value.split("\n").map((_, index) => `${String(index + 1).padStart(4)}\n`);
      const mark = Object.assign(document.createElement("mark"), { textContent: numbers[failing - 1] });
      if (failing >= 1 && failing <= numbers.length) {
        gutter.replaceChildren(numbers.slice(0, failing - 1).join(""), mark, numbers.slice(failing).join(""));
        area.scrollTop = mark.offsetTop - area.clientHeight / 2;
      } else gutter.textContent = numbers.join("");
      follow();
    };
    area.addEventListener("scroll", follow);
    area.addEventListener("input", () => draw());
    area.addEventListener("keydown", ({ key, ctrlKey, metaKey }) => {
      if (key === "Enter" && (ctrlKey || metaKey)) area.form.requestSubmit();
    });
    draw(parseInt(gutter.dataset.gutter));
  };

  // On a phone, unused filters would push the list off the screen.
  const closeOnPhone = (details) => { details.open = !matchMedia("(max-width: 40rem)").matches; };

  // Fills a list whose page ended early. `load` resolves to the page at a URL, or to null. If a page has no list, the
  // notice stays, and its link leads to the server's explanation.
  window.continueList = async (load) => {
    const list = document.querySelector("[data-results]");
    for (let notice; (notice = list?.querySelector(".incomplete[data-url]"));) {
      const body = list.querySelector("tbody");
      if (body?.rows.length >= Number(notice.dataset.size)) return;
      notice.classList.add("busy");
      const rest = (await load(notice.dataset.url))?.querySelector("[data-results]");
      notice.classList.remove("busy");
      if (!rest || !list.isConnected) return;
      if (body) {
        body.append(...rest.querySelector("tbody")?.rows ?? []);
        list.querySelector(".results-end").replaceWith(rest.querySelector(".results-end"));
      } else {
        list.replaceChildren(...rest.children);
      }
    }
  };

  const ENHANCERS = { "time[data-show]": showTime, "input[data-utc]": useLocalTime, "[data-picks]": pickEventTypes, "[data-gutter]": numberLines, "[data-closed-on-phone]": closeOnPhone };
  const enhanced = new WeakSet();
  const enhance = () => {
    for (const [selector, enhancer] of Object.entries(ENHANCERS)) {
      for (const element of document.querySelectorAll(selector)) {
        if (!enhanced.has(element)) enhancer(element);
        enhanced.add(element);
      }
    }
  };
  document.documentElement.dataset.script = "";
  new MutationObserver(enhance).observe(document.documentElement, { childList: true, subtree: true });
  enhance();
})();
