// Background requests, live sections and incomplete lists. Every page also works without JavaScript.

// An error page must not replace any part of the page, and a response's scripts must not run. htmx's `noSwap` option
// is not enough, because it lets out-of-band swaps through.
document.addEventListener("htmx:before:swap", (event) => {
  const { ctx, tasks } = event.detail;
  if (ctx.response?.status >= 400) return event.preventDefault();
  for (const { fragment } of tasks) fragment.querySelectorAll("script").forEach((script) => script.remove());
});

// Replaces a section's content, and preserves its open details, tabs, scroll positions and keyboard focus.
const replaceContent = (section, html) => {
  const nameOf = (each) => each.dataset.key ?? each.dataset.copy ?? each.getAttribute("href") ?? each.getAttribute("aria-label");
  const found = (selector) => [...section.querySelectorAll(selector)];
  const open = new Map(found("details[data-key]").map((each) => [each.dataset.key, each.open]));
  const tabs = found("input[data-key]:checked").map(nameOf);
  const SCROLLING = ":is(.scroll, pre)[aria-label]";
  const scrolled = new Map(found(SCROLLING).map((each) => [nameOf(each), [each.scrollLeft, each.scrollTop]]));
  const focused = section.contains(document.activeElement) ? nameOf(document.activeElement) : null;
  // Several links may have the same target.
  const sameName = () => found("a, button, input, summary, [tabindex]").filter((each) => nameOf(each) === focused);
  const nth = sameName().indexOf(document.activeElement);

  // With no settle delay, htmx has changed the page when this call returns.
  htmx.swap({ text: html, target: section, sourceElement: section });

  for (const each of found("details[data-key]")) each.open = open.get(each.dataset.key) ?? each.open;
  for (const each of found("input[data-key]")) each.checked ||= tabs.includes(nameOf(each));
  for (const each of found(SCROLLING)) each.scrollTo(...scrolled.get(nameOf(each)) ?? [0, 0]);
  if (focused) (sameName()[nth] ?? sameName()[0])?.focus({ preventScroll: true });
};

// The element in live.html. It is connected only while its tab is visible. Browsers allow six connections per host
// across all tabs, so six open streams would block the next page load.
class LivePart extends HTMLElement {
  static #FIRST_RETRY_MS = 500;
  static #MAX_RETRY_MS = 64000;
  #source;
  #retryTimer;
  #retryMs = LivePart.#FIRST_RETRY_MS;

  connectedCallback() {
    document.addEventListener("visibilitychange", this.#syncWithVisibility);
    this.#syncWithVisibility();
  }

  disconnectedCallback() { this.#stop(); }

  #stop() {
    document.removeEventListener("visibilitychange", this.#syncWithVisibility);
    this.#close();
  }

  #close() {
    clearTimeout(this.#retryTimer);
    this.#source?.close();
  }

  #syncWithVisibility = () => {
    this.#close();
    if (!document.hidden) this.#connect();
  };

  #connect() {
    const source = this.#source = new EventSource(this.dataset.stream);
    source.onopen = () => {
      this.#retryMs = LivePart.#FIRST_RETRY_MS;
      this.#showState("live");
    };
    source.onerror = () => {
      this.#showState("reconnecting");
      // The browser reconnects after a lost connection, but not after an error response.
      if (source.readyState !== EventSource.CLOSED) return;
      this.#retryTimer = setTimeout(this.#syncWithVisibility, this.#retryMs);
      this.#retryMs = Math.min(2 * this.#retryMs, LivePart.#MAX_RETRY_MS);
    };
    source.addEventListener("state", ({ data }) => this.#showState(data));
    source.addEventListener("over", () => {
      this.#stop();
      this.#showState("ended");
      // If the session has ended, the page's URL responds with a redirect to sign-in.
      htmx.ajax("GET", this.dataset.url, { source: this, swap: "none" });
    });
    for (const section of this.querySelectorAll("[data-updated-by]")) {
      source.addEventListener(section.dataset.updatedBy, ({ data }) => {
        const update = new CustomEvent("relay:update", { detail: data, cancelable: true });
        if (section.dispatchEvent(update)) replaceContent(section, data);
      });
    }
  }

  #showState(state) {
    this.querySelector("[data-live]").textContent = state;
    this.dataset.state = ["live", "ended"].includes(state) ? state : "stale";
  }
}
// Wait for htmx and the page's own script, which an update may need.
document.addEventListener("DOMContentLoaded", () => customElements.define("live-part", LivePart));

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

const PAGE_TIMEOUT_MS = 60000;
continueList((url) => fetch(url, { signal: AbortSignal.timeout(PAGE_TIMEOUT_MS) })
  .then(async (response) => response.ok ? new DOMParser().parseFromString(await response.text(), "text/html") : null)
  .catch(() => null));
