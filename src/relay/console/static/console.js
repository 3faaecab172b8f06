// Live sections, bulk jobs and the live tail. Every page also works without JavaScript.

// An EventSource for htmx that is connected only while its tab is visible. Browsers allow six connections per host
// across all tabs, so six open streams would block the next page load.
class Stream extends EventTarget {
  // The last event id by URL. It is static because htmx creates a new stream after an error.
  static #lastIds = new Map();
  #url;
  #source = null;
  #names = new Set(["passed"]); // The tail sends "passed" to advance its cursor without adding rows.

  constructor(url) {
    super();
    this.#url = url;
    document.addEventListener("visibilitychange", this.#syncWithVisibility);
    this.#syncWithVisibility();
  }

  get readyState() { return this.#source?.readyState ?? EventSource.CONNECTING; }

  addEventListener(name, listener) {
    super.addEventListener(name, listener);
    this.#names.add(name);
    this.#source?.addEventListener(name, this.#forward);
  }

  close() {
    document.removeEventListener("visibilitychange", this.#syncWithVisibility);
    this.#source?.close();
  }

  #syncWithVisibility = () => {
    this.#source?.close();
    this.#source = document.hidden ? null : this.#connect();
  };

  #connect() {
    const url = new URL(this.#url, location.href);
    if (Stream.#lastIds.has(this.#url)) url.searchParams.set("after", Stream.#lastIds.get(this.#url));
    const source = new EventSource(url);
    source.onopen = (event) => this.onopen(event);
    source.onerror = (event) => {
      if (source.readyState === EventSource.CLOSED) this.close();
      this.onerror(event);
    };
    for (const name of this.#names) source.addEventListener(name, this.#forward);
    return source;
  }

  #forward = ({ type, data, lastEventId }) => {
    if (lastEventId) Stream.#lastIds.set(this.#url, lastEventId);
    this.dispatchEvent(new MessageEvent(type, { data, lastEventId }));
  };
}
htmx.createEventSource = (url) => new Stream(url);

// Show each live section's connection state, and mark the section while it may be stale.
const showState = (part, state) => {
  part.querySelector("[data-live]").textContent = state;
  part.dataset.state = ["live", "ended"].includes(state) ? state : "stale";
};
const states = { "htmx:sseOpen": "live", "htmx:sseError": "reconnecting", "htmx:sseClose": "ended" };
for (const [name, state] of Object.entries(states)) {
  document.addEventListener(name, (event) => showState(event.target, state));
}
document.addEventListener("htmx:sseMessage", ({ target }) => {
  if (target.matches("[data-live]")) showState(target.closest(".live-part"), target.textContent);
});

// The server sends a receipt only when it changes, so count down to the next attempt here. Measure the time elapsed
// since the server's timestamp, because the local clock may be wrong.
const UNITS = [[86400, "d"], [3600, "h"], [60, "min"]];
const relativeTime = (seconds) => {
  const [unit, name] = UNITS.find(([each]) => seconds >= 2 * each) ?? [1, "s"];
  return seconds <= 0 ? "now" : `in ${(seconds / unit).toFixed(unit === 1 ? 0 : 1)} ${name}`;
};
const shownAt = new WeakMap();
const countDown = () => {
  const why = document.querySelector(".why[data-as-of]");
  if (!shownAt.has(why)) shownAt.set(why, performance.now());
  const now = Date.parse(why.dataset.asOf) + performance.now() - shownAt.get(why);
  // Do not disturb text that the user has selected.
  if (getSelection().containsNode(why, true)) return;
  for (const each of why.querySelectorAll("[data-due-at]")) {
    each.textContent = relativeTime((Date.parse(each.dataset.dueAt) - now) / 1000);
  }
};
if (document.querySelector(".live-part .why[data-as-of]")) {
  countDown();
  setInterval(countDown, 1000);
}

// Preserve open details, scroll positions and keyboard focus when a live section is replaced.
const nameOf = (each) => each.dataset.key ?? each.getAttribute("href") ?? each.getAttribute("aria-label");
document.addEventListener("htmx:sseBeforeMessage", (event) => {
  const part = event.target;
  if (!part.matches("[data-keeps]")) return;
  // A message may also replace the section's siblings, with out-of-band swaps.
  const found = (selector) => [...part.parentElement.querySelectorAll(selector)];
  const open = new Map(found("details[data-key]").map((each) => [each.dataset.key, each.open]));
  const scrolled = new Map(found(".scroll[aria-label]").map((each) => [nameOf(each), each.scrollLeft]));
  const focused = part.parentElement.contains(document.activeElement) ? nameOf(document.activeElement) : null;
  // Several links may have the same target.
  const sameName = () => found("a, button, summary, [tabindex]").filter((each) => nameOf(each) === focused);
  const nth = sameName().indexOf(document.activeElement);
  part.addEventListener("htmx:sseMessage", () => {
    for (const each of found("details[data-key]")) each.open = open.get(each.dataset.key) ?? each.open;
    for (const each of found(".scroll[aria-label]")) each.scrollLeft = scrolled.get(nameOf(each)) ?? 0;
    if (focused) (sameName()[nth] ?? sameName()[0])?.focus({ preventScroll: true });
  }, { once: true });
});

// The live tail. New rows arrive in a hidden tbody and move to the visible one unless the user has paused.
const shown = document.querySelector("[data-arriving]");
const arriving = shown && document.getElementById(shown.dataset.arriving);
const pause = document.querySelector("button[data-pauses]");
if (shown && arriving && pause) {
  const announcement = document.querySelector("[data-announcement]"), count = document.querySelector("[data-count]");
  const maxRows = Number(shown.dataset.maxRows);
  let paused = false, buffered = 0, since = 0, next = 0, timer = 0;
  const trim = (part) => { while (part.rows.length > maxRows) part.lastElementChild.remove(); };
  // Count events, not rows: one row can summarize many events, and buffered rows are trimmed too.
  const counted = new WeakSet();
  const statusText = () => paused ? `paused, ${buffered} new` : since ? `${since} new` : "";
  // Announce new events to screen readers at most every ten seconds.
  const announce = () => {
    timer = 0;
    next = Date.now() + 10000;
    announcement.textContent = statusText();
    since = 0;
  };
  const flush = () => {
    // A stream that restarts from the page's cursor repeats rows that are already shown.
    for (const row of [...arriving.rows]) {
      if ([...shown.rows].some((each) => each.id === row.id)) row.remove();
      else if (!counted.has(row)) buffered += Number(row.dataset.events ?? 1);
      counted.add(row);
    }
    trim(arriving);
    if (!paused && arriving.rows.length) {
      since += buffered;
      buffered = 0;
      shown.prepend(...arriving.rows);
      trim(shown);
      document.getElementById("none-yet").hidden = true;
    }
    count.textContent = paused ? statusText() : "";
    if (!timer && (since || paused)) timer = setTimeout(announce, Math.max(0, next - Date.now()));
  };
  pause.parentElement.hidden = false;
  pause.addEventListener("click", () => {
    paused = !paused;
    pause.textContent = paused ? "Resume" : "Pause";
    next = 0;
    flush();
    if (!paused && !timer) announce();
  });
  // Apply status changes by hand. A resumed stream may name rows that were trimmed, which htmx treats as an error.
  document.querySelector("[sse-swap=became]").addEventListener("htmx:sseBeforeMessage", (event) => {
    event.preventDefault();
    const changes = new DOMParser().parseFromString(event.detail.data, "text/html").body.children;
    for (const each of [...changes]) document.getElementById(each.id)?.replaceWith(each);
  });
  new MutationObserver(flush).observe(arriving, { childList: true });
}
