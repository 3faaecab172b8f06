// What plain forms and htmx cannot: copying to the clipboard, saying whether a live part is live, and keeping one's place
// in it. Everything works without it.
document.addEventListener("click", (event) => {
  const button = event.target.closest("button[data-copy]");
  if (!button) return;
  const source = document.getElementById(button.dataset.copy);
  // there is no clipboard for a page over plain http from another machine
  (navigator.clipboard?.writeText(source.value ?? source.textContent) ?? Promise.reject()).then(
    () => { button.textContent = "Copied"; },
    () => { button.textContent = "Select it and copy it by hand"; },
  );
});

document.querySelectorAll("button[data-copy]").forEach((button) => { button.hidden = false; });

// The second click of a double click would make the browser drop the first answer, and with it a secret that is shown
// once. The form is free again after a while, for whoever broke the request off, and for whoever comes back to it.
const SENDING_MS = 10000;
const sentAt = new Map();
document.addEventListener("submit", (event) => {
  if (event.defaultPrevented || event.target.method !== "post") return;
  if (event.timeStamp - (sentAt.get(event.target) ?? -Infinity) < SENDING_MS) event.preventDefault();
  else sentAt.set(event.target, event.timeStamp);
});
window.addEventListener("pageshow", () => sentAt.clear());

// What htmx takes for an EventSource, connected only while its page is in sight. A browser opens six connections to one
// host, for all of its tabs: six tabs that each kept a stream would leave none for the next page.
class Stream extends EventTarget {
  // the id of the last event, by url: it outlives a stream, since htmx makes a new one after a refusal
  static #places = new Map();
  #url;
  #source = null;
  #names = new Set(["passed"]); // the tail's way to move its place without showing anything

  constructor(url) {
    super();
    this.#url = url;
    document.addEventListener("visibilitychange", this.#followSight);
    this.#followSight();
  }

  get readyState() { return this.#source?.readyState ?? EventSource.CONNECTING; }

  addEventListener(name, listener) {
    super.addEventListener(name, listener);
    this.#names.add(name);
    this.#source?.addEventListener(name, this.#pass);
  }

  close() {
    document.removeEventListener("visibilitychange", this.#followSight);
    this.#source?.close();
  }

  #followSight = () => {
    this.#source?.close();
    this.#source = document.hidden ? null : this.#connect();
  };

  #connect() {
    const url = new URL(this.#url, location.href);
    if (Stream.#places.has(this.#url)) url.searchParams.set("after", Stream.#places.get(this.#url));
    const source = new EventSource(url);
    source.onopen = (event) => this.onopen(event);
    source.onerror = (event) => {
      if (source.readyState === EventSource.CLOSED) this.close();
      this.onerror(event);
    };
    for (const name of this.#names) source.addEventListener(name, this.#pass);
    return source;
  }

  #pass = ({ type, data, lastEventId }) => {
    if (lastEventId) Stream.#places.set(this.#url, lastEventId);
    this.dispatchEvent(new MessageEvent(type, { data, lastEventId }));
  };
}
htmx.createEventSource = (url) => new Stream(url);

// A live part says how it stands, and is marked while what it shows may be out of date. One that has ended is complete.
const showState = (part, state) => {
  part.querySelector("[data-live]").textContent = state;
  part.dataset.state = ["live", "ended"].includes(state) ? state : "stale";
};
const states = { "htmx:sseOpen": "live", "htmx:sseError": "connecting again", "htmx:sseClose": "ended" };
for (const [name, state] of Object.entries(states)) {
  document.addEventListener(name, (event) => showState(event.target, state));
}
document.addEventListener("htmx:sseMessage", ({ target }) => {
  if (target.matches("[data-live]")) showState(target.closest(".live-part"), target.textContent);
});

// A step that got no answer, or not that of its page, swaps nothing: it has to be said that nothing goes on by itself.
for (const name of ["htmx:responseError", "htmx:sendError", "htmx:timeout"]) {
  document.addEventListener(name, (event) => {
    const said = event.target.closest("#course")?.querySelector(".why");
    if (!said) return;
    said.classList.add("stopped");
    said.textContent = "It stands still: Relay did not answer. What was done is done; go on in a moment.";
  });
}

// "Stop" stays while the steps come and go, and is told where each has come to. Once it is used no step begins by itself,
// however long the page that it leads to takes.
const stopLink = document.getElementById("stop");
if (stopLink) {
  let isStopped = false;
  stopLink.addEventListener("click", () => { isStopped = true; });
  document.addEventListener("submit", () => { isStopped = false; }, { capture: true });
  document.addEventListener("htmx:beforeRequest", (event) => { if (isStopped) event.preventDefault(); });
  document.addEventListener("htmx:afterSwap", () => {
    const address = document.getElementById("course")?.dataset.stop;
    stopLink.hidden = !address;
    if (address) stopLink.href = address;
  });
}

// A receipt is told anew only when something of it changes, so the time until its next attempt is counted down here: from
// the moment that the sentence is of, by a stopwatch, since this machine's clock may be anywhere.
const AHEAD = /attempt is at (\S+) (\S+) UTC, (?:in [\d.]+ \w+|now)/g;
const UNITS = [[86400, "d"], [3600, "h"], [60, "min"]];
const inHowLong = (seconds) => {
  const [unit, name] = UNITS.find(([each]) => seconds >= 2 * each) ?? [1, "s"];
  return seconds <= 0 ? "now" : `in ${(seconds / unit).toFixed(unit === 1 ? 0 : 1)} ${name}`;
};
const shownAt = new WeakMap();
const countDown = () => {
  const why = document.querySelector(".why[data-as-of]");
  if (!shownAt.has(why)) shownAt.set(why, performance.now());
  const now = Date.parse(why.dataset.asOf) + performance.now() - shownAt.get(why);
  const said = why.textContent.replace(AHEAD, (_, day, time) =>
    `attempt is at ${day} ${time} UTC, ${inHowLong((Date.parse(`${day}T${time}Z`) - now) / 1000)}`);
  // whoever is copying it keeps what he has marked
  if (said !== why.textContent && !getSelection().containsNode(why, true)) why.textContent = said;
};
if (document.querySelector(".live-part .why[data-as-of]")) {
  countDown();
  setInterval(countDown, 1000);
}

// A part that is made anew by itself: what was unfolded stays so, boxes stay where they were scrolled to, and whoever is
// in it by keyboard stays where he was.
const nameOf = (each) => each.dataset.key ?? each.getAttribute("href") ?? each.getAttribute("aria-label");
document.addEventListener("htmx:sseBeforeMessage", (event) => {
  const part = event.target;
  if (!part.matches("[data-keeps]")) return;
  const found = (selector) => [...part.querySelectorAll(selector)];
  const open = new Map(found("details[data-key]").map((each) => [each.dataset.key, each.open]));
  const scrolled = new Map(found(".scroll[aria-label]").map((each) => [nameOf(each), each.scrollLeft]));
  const focused = part.contains(document.activeElement) ? nameOf(document.activeElement) : null;
  // several links may lead to one place
  const alike = () => found("a, summary, [tabindex]").filter((each) => nameOf(each) === focused);
  const nth = alike().indexOf(document.activeElement);
  part.addEventListener("htmx:sseMessage", () => {
    for (const each of found("details[data-key]")) each.open = open.get(each.dataset.key) ?? each.open;
    for (const each of found(".scroll[aria-label]")) each.scrollLeft = scrolled.get(nameOf(each)) ?? 0;
    if (focused) (alike()[nth] ?? alike()[0])?.focus({ preventScroll: true });
  }, { once: true });
});

// The live tail: new rows come into a part of the table that is not shown, and go over from there unless somebody has
// paused. A screen reader is told how many there were, and no more often than every ten seconds.
const shown = document.querySelector("[data-arriving]");
const arriving = shown && document.getElementById(shown.dataset.arriving);
const pause = document.querySelector("button[data-pauses]");
if (shown && arriving && pause) {
  const told = document.querySelector("[data-told]"), count = document.querySelector("[data-count]");
  const most = Number(shown.dataset.most);
  let paused = false, held = 0, since = 0, next = 0, timer = 0;
  const trim = (part) => { while (part.rows.length > most) part.lastElementChild.remove(); };
  // events, not rows: one row may stand for many, and rows that are held back are trimmed too
  const counted = new WeakSet();
  const say = () => paused ? `paused, ${held} new` : since ? `${since} new` : "";
  // said to whoever listens every ten seconds at most; whoever looks sees the rows, or while paused their number
  const tell = () => {
    timer = 0;
    next = Date.now() + 10000;
    told.textContent = say();
    since = 0;
  };
  const flush = () => {
    // a stream that begins anew at the page's place tells of what is here already
    for (const row of [...arriving.rows]) {
      if ([...shown.rows].some((each) => each.id === row.id)) row.remove();
      else if (!counted.has(row)) held += Number(row.dataset.events ?? 1);
      counted.add(row);
    }
    trim(arriving);
    if (!paused && arriving.rows.length) {
      since += held;
      held = 0;
      shown.prepend(...arriving.rows);
      trim(shown);
      document.getElementById("none-yet").hidden = true;
    }
    count.textContent = paused ? say() : "";
    if (!timer && (since || paused)) timer = setTimeout(tell, Math.max(0, next - Date.now()));
  };
  pause.parentElement.hidden = false;
  pause.addEventListener("click", () => {
    paused = !paused;
    pause.textContent = paused ? "Continue" : "Pause";
    next = 0;
    flush();
    if (!paused && !timer) tell();
  });
  // a stream that was taken up again cannot know which rows were left out here, and htmx calls a missing one an error
  document.querySelector("[sse-swap=became]").addEventListener("htmx:sseBeforeMessage", (event) => {
    event.preventDefault();
    const changes = new DOMParser().parseFromString(event.detail.data, "text/html").body.children;
    for (const each of [...changes]) document.getElementById(each.id)?.replaceWith(each);
  });
  new MutationObserver(flush).observe(arriving, { childList: true });
}
