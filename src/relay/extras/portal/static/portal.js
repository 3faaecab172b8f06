// Signs in with the link's one-time code, then loads each page with the bearer token and shows it in the shell.
// docs/guides/portal.md describes the messages to the host page.
(() => {
  const { base } = document.documentElement.dataset;
  const page = document.getElementById("page"), failure = document.getElementById("failure");
  const siteTitle = document.title;
  const TIMEOUT_MS = 30000, POLL_STEP_MS = 500, MAX_POLL_MS = 10000;
  const UNREACHABLE = "We could not reach the server. Check your connection and try again.";
  const NOT_SUBMITTED = "Your session had expired, so nothing was changed. You can try again now.";

  // ---- The host page ----

  // Every address keeps the link's `without` parameter, so that a reload looks the same.
  const without = location.search.match(/[?&](without=[^&]*)/)?.[1];
  const addressOf = (url) => {
    const address = new URL(url, location.href);
    for (const name of ["notice", "without"]) address.searchParams.delete(name);
    address.search = [address.search, without].filter(Boolean).join("&");
    return address.href;
  };

  // Only the organization's sites can frame the portal, and no message holds customer data.
  const tell = (type, details) => parent !== window && parent.postMessage({ type: `relay.portal.${type}`, ...details }, "*");
  const tellHeight = () => tell("height", { height: Math.ceil(document.body.getBoundingClientRect().height) });
  new ResizeObserver(tellHeight).observe(document.body);

  // ---- The token ----

  // Storage throws in a frame if third-party cookies are blocked. The history entry then keeps the token over a reload.
  const withStorage = (use) => {
    try { return use(sessionStorage); } catch { return null; }
  };
  let token = history.state?.token ?? withStorage((storage) => storage.getItem(base));
  const keepToken = (value) => {
    token = value;
    history.replaceState({ token }, "", location.pathname + location.search);
    withStorage((storage) => (token ? storage.setItem(base, token) : storage.removeItem(base)));
  };

  // ---- Showing pages ----

  // Each navigation gets the next number, so that a late response cannot replace a newer page.
  let navigation = 0, expiryTimer;

  // The page that was open when the session expired. It stays in memory, because storage may be blocked and a form may
  // hold credentials.
  let interrupted = null;

  const expire = ({ url = location.href, wasSubmitting = false } = {}) => {
    const forms = url === location.href ? [...page.querySelectorAll("form")] : [];
    const customer = page.querySelector("main")?.dataset.customer;
    interrupted = { customer, url, forms, wasSubmitting, focused: document.hasFocus() ? document.activeElement : null };
    // The next link then differs from the address only in its fragment, so it does not reload this document.
    history.replaceState(null, "", addressOf(base));
    end("session");
  };

  // A form comes back only if the new session may use it too.
  const restore = ({ forms, wasSubmitting, focused }) => {
    for (const fresh of page.querySelectorAll("form")) {
      const filled = forms.find((form) => form.action === fresh.action);
      if (filled) fresh.replaceWith(filled);
    }
    if (wasSubmitting) fail(NOT_SUBMITTED);
    else focused?.focus();
  };

  const end = (reason) => {
    navigation++;
    clearTimeout(expiryTimer);
    keepToken(null);
    page.replaceChildren(document.getElementById(reason).content.cloneNode(true));
    page.ariaBusy = null;
    failure.hidden = true;
    document.title = siteTitle;
    tell("expired", { reason });
  };

  const fail = (message) => {
    Object.assign(failure, { textContent: message, hidden: false }).focus();
    page.ariaBusy = null;
  };

  // Resolves to null if there is no response.
  const request = async (url, body) => {
    try {
      const headers = token ? { authorization: `Bearer ${token}` } : {};
      const response = await fetch(url, { method: body ? "POST" : "GET", body, headers, signal: AbortSignal.timeout(TIMEOUT_MS) });
      return { response, text: await response.text() };
    } catch {
      return null;
    }
  };
  const parse = (text) => Object.assign(document.createElement("template"), { innerHTML: text }).content;

  // The server's markup for each live element, before ui.js changes it.
  const sources = new WeakMap();
  const poll = (current, delay) => page.querySelector("[data-live]") && setTimeout(async () => {
    const result = current === navigation && !document.hidden && await request(location.href);
    if (current !== navigation) return;
    if (result?.response?.status === 401) return expire();
    const latest = result?.response?.ok && parse(result.text);
    for (const shown of latest ? page.querySelectorAll("[data-live]") : []) {
      const update = latest.getElementById(shown.id);
      if (!update || update.outerHTML === sources.get(shown)) continue;
      const focused = [...shown.querySelectorAll("a, button, summary")].indexOf(document.activeElement);
      sources.set(update, update.outerHTML);
      for (const { id } of shown.querySelectorAll("details[id][open]")) latest.getElementById(id)?.setAttribute("open", "");
      shown.replaceWith(update);
      update.querySelectorAll("a, button, summary")[focused]?.focus({ preventScroll: true });
    }
    poll(current, Math.min(delay + POLL_STEP_MS, MAX_POLL_MS));
  }, delay);

  const show = (content, moveFocus) => {
    for (const live of content.querySelectorAll("[data-live]")) sources.set(live, live.outerHTML);
    page.replaceChildren(content);
    page.ariaBusy = null;
    failure.hidden = true;
    document.title = `${page.querySelector("h1").textContent} · ${siteTitle}`;
    const main = page.querySelector("main");
    if (main.dataset.secondsLeft) {
      clearTimeout(expiryTimer);
      expiryTimer = setTimeout(expire, main.dataset.secondsLeft * 1000);
    }
    tellHeight(); // The observer does not run while the frame is off screen.
    if (!moveFocus) return;
    const target = page.querySelector("[aria-invalid=true], [data-focus]");
    (target ?? main).focus({ preventScroll: true });
    // These also scroll the host page. The second moves only as far as needed to show the target.
    document.body.scrollIntoView({ block: "start", behavior: "instant" });
    (target?.closest(".field") ?? target)?.scrollIntoView({ block: "nearest", behavior: "instant" });
  };

  // Loads a page, or submits `body`. `isNew` is false for the page that the address already names.
  const visit = async (url, { body, isNew = true } = {}) => {
    const current = ++navigation;
    page.ariaBusy = "true";
    const result = await request(url, body);
    if (current !== navigation) return;
    const { response, text } = result ?? {};
    if (response?.status === 401) return expire(body ? { wasSubmitting: true } : { url });
    const content = parse(text ?? "");
    // If a click or a submission fails, keep the page and what the user entered. A 422 is the form with its errors.
    // Any other markup may be a proxy's login page.
    const isPortalPage = content.querySelector(response?.ok ? "main[data-customer] h1" : "main:is([data-customer], .message) h1");
    if (!isPortalPage || (isNew && !response.ok && response.status !== 422)) {
      fail(content.querySelector("[role=alert]")?.textContent ?? UNREACHABLE);
    } else {
      const address = addressOf(body && !response.redirected ? location.href : response.url);
      history[isNew && address !== location.href ? "pushState" : "replaceState"]({ token }, "", address);
      show(content, isNew);
      continueList(async (next) => {
        const rest = current === navigation && await request(next);
        return rest?.response?.ok ? parse(rest.text) : null;
      });
    }
    poll(current, POLL_STEP_MS);
  };

  // ---- Downloads ----

  const DOWNLOAD_TIMEOUT_MS = 3600000;

  // A link cannot carry the token, so this fetches the file, and saves it only once it is complete.
  const download = async (url, button, status) => {
    button.disabled = failure.hidden = true;
    status.textContent = "Preparing…";
    try {
      const response = await fetch(url, { headers: { authorization: `Bearer ${token}` }, signal: AbortSignal.timeout(DOWNLOAD_TIMEOUT_MS) });
      if (response.status === 401) return end("session");
      if (response.status === 422) return show(parse(await response.text()), true);
      if (!response.ok) return fail(parse(await response.text()).querySelector("[role=alert]")?.textContent ?? UNREACHABLE);
      let size = 0;
      const progress = new TransformStream({
        transform(chunk, output) {
          size += chunk.length;
          status.textContent = `${(size / 1e6).toFixed(1)} MB so far…`;
          output.enqueue(chunk);
        },
      });
      const href = URL.createObjectURL(await new Response(response.body.pipeThrough(progress), response).blob());
      const [, name] = response.headers.get("content-disposition").split('"');
      Object.assign(document.createElement("a"), { href, download: name }).click();
      setTimeout(() => URL.revokeObjectURL(href), TIMEOUT_MS);
    } catch {
      fail("The download was interrupted, so nothing was saved. Try again.");
    } finally {
      button.disabled = false;
      status.textContent = "";
    }
  };

  // ---- Signing in ----

  const signIn = async (code) => {
    // A new link may be for another customer, so the previous session ends even if the link fails.
    const current = ++navigation;
    clearTimeout(expiryTimer);
    if (token) page.replaceChildren();
    keepToken(null);
    const result = await request(`${base}/sign-in`, new URLSearchParams({ code }));
    const session = result?.response.ok && await new Response(result.text).json().catch(() => null);
    if (current !== navigation) return;
    if (!session?.token) {
      end("link");
      if (result?.response.status !== 401) fail(UNREACHABLE);
      return;
    }
    const previous = interrupted?.customer === session.customer ? interrupted : null;
    interrupted = null;
    keepToken(session.token);
    await visit(previous?.url ?? location.href, { isNew: false });
    if (!token) return;
    if (previous && page.querySelector("main")?.dataset.customer === previous.customer) restore(previous);
    tell("ready");
  };

  const start = () => {
    if (location.hash) signIn(location.hash.slice(1));
    else if (token) visit(location.href, { isNew: false });
    else end("missing");
  };

  // This also fires if the host page gives the frame a new link, which differs only in its fragment.
  addEventListener("popstate", start);
  page.addEventListener("click", (event) => {
    const link = event.target.closest("a[href]:not([target])");
    if (!link) return;
    // A new tab would have no session, so the portal's own links open here.
    event.preventDefault();
    visit(link.href);
  });
  page.addEventListener("submit", (event) => {
    event.preventDefault();
    if (page.ariaBusy) return;
    const form = event.target, fields = new URLSearchParams(new FormData(form, event.submitter));
    if (form.method === "post") visit(form.action, { body: fields });
    else if ("download" in form.dataset) download(`${form.action}?${fields}`, form.querySelector("button"), form.querySelector("[role=status]"));
    else visit(`${form.action}?${new URLSearchParams([...fields].filter(([, value]) => value))}`);
  });
  start();
})();
