// Live sections and incomplete lists. Every page also works without JavaScript.

// An EventSource for htmx that is connected only while its tab is visible. Browsers allow six connections per host
// across all tabs, so six open streams would block the next page load.
class Stream extends EventTarget {
  #url;
  #source = null;
  #names = new Set();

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
    const source = new EventSource(this.#url);
    source.onopen = (event) => this.onopen(event);
    source.onerror = (event) => {
      if (source.readyState === EventSource.CLOSED) this.close();
      this.onerror(event);
    };
    for (const name of this.#names) source.addEventListener(name, this.#forward);
    return source;
  }

  #forward = ({ type, data }) => this.dispatchEvent(new MessageEvent(type, { data }));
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
const UNITS = [[86400, "days"], [3600, "hours"], [60, "min"]];
const relativeTime = (seconds) => {
  const [unit, name] = UNITS.find(([each]) => seconds >= 2 * each) ?? [1, "s"];
  return seconds <= 0 ? "now" : `in ${Number((seconds / unit).toFixed(unit === 1 || seconds >= 10 * unit ? 0 : 1))} ${name}`;
};
const shownAt = new WeakMap();
const countDown = () => {
  const why = document.querySelector(".live-part [data-as-of]:has([data-due-at])");
  if (!why) return;
  if (!shownAt.has(why)) shownAt.set(why, performance.now());
  const now = Date.parse(why.dataset.asOf) + performance.now() - shownAt.get(why);
  // Do not disturb text that the user has selected.
  if (getSelection().containsNode(why, true)) return;
  for (const each of why.querySelectorAll("[data-due-at]")) {
    each.textContent = relativeTime((Date.parse(each.dataset.dueAt) - now) / 1000);
  }
};
countDown();
setInterval(countDown, 1000);

// An event's list of deliveries scrolls, so bring the selected one into view.
const selectedDelivery = document.querySelector(".deliveries [aria-current]");
selectedDelivery?.closest(".scroll").scrollTo(0, selectedDelivery.offsetTop - 2 * selectedDelivery.offsetHeight);

// Preserve open details, tabs, scroll positions and keyboard focus when a live section is replaced.
const nameOf = (each) => each.dataset.key ?? each.dataset.copy ?? each.getAttribute("href") ?? each.getAttribute("aria-label");
document.addEventListener("htmx:sseBeforeMessage", (event) => {
  const part = event.target;
  if (!part.matches("[data-keeps]")) return;
  // A message may also replace the section's siblings, with out-of-band swaps.
  const found = (selector) => [...part.parentElement.querySelectorAll(selector)];
  const open = new Map(found("details[data-key]").map((each) => [each.dataset.key, each.open]));
  const tabs = found("input[data-key]:checked").map(nameOf);
  const SCROLLING = ":is(.scroll, pre)[aria-label]";
  const scrolled = new Map(found(SCROLLING).map((each) => [nameOf(each), [each.scrollLeft, each.scrollTop]]));
  const focused = part.parentElement.contains(document.activeElement) ? nameOf(document.activeElement) : null;
  // Several links may have the same target.
  const sameName = () => found("a, button, input, summary, [tabindex]").filter((each) => nameOf(each) === focused);
  const nth = sameName().indexOf(document.activeElement);
  part.addEventListener("htmx:sseMessage", () => {
    for (const each of found("details[data-key]")) each.open = open.get(each.dataset.key) ?? each.open;
    for (const each of found("input[data-key]")) each.checked ||= tabs.includes(nameOf(each));
    for (const each of found(SCROLLING)) each.scrollTo(...scrolled.get(nameOf(each)) ?? [0, 0]);
    if (focused) (sameName()[nth] ?? sameName()[0])?.focus({ preventScroll: true });
  }, { once: true });
});

const PAGE_TIMEOUT_MS = 60000;
continueList((url) => fetch(url, { signal: AbortSignal.timeout(PAGE_TIMEOUT_MS) })
  .then(async (response) => response.ok ? new DOMParser().parseFromString(await response.text(), "text/html") : null)
  .catch(() => null));
