// Submits a form that has fields without leaving its page, so that an error or a question keeps them. See forms.js.
(() => {
  const TIMEOUT_MS = 120000;
  const NO_RESPONSE = "Relay did not respond, so this may not have been saved. Check your connection and try again.";
  // The link to the overview has the public URL's path prefix.
  const SIGN_IN = `${document.querySelector("a.brand").pathname}sign-in`;

  const parse = (text) => new DOMParser().parseFromString(text, "text/html");

  const revealMessage = () => {
    const message = returnedForms.focusMessage();
    // A field may be taller than the screen, and its error is below it.
    if (message?.matches(".field-error")) (message.closest(".field") ?? message).scrollIntoView({ block: "center" });
    message?.scrollIntoView({ block: message.matches("[data-question]") ? "center" : "nearest" });
  };

  // Shows an error above the form's buttons, and returns its element.
  const addError = (form, pressed, ...content) => {
    const message = Object.assign(document.createElement("p"), { id: "failure", className: "error", tabIndex: -1 });
    message.setAttribute("role", "alert");
    message.append(...content);
    document.getElementById("failure")?.remove();
    const buttons = pressed?.closest(".actions, p") ?? pressed;
    if (buttons && form.contains(buttons) && !buttons.closest(".page-header, .code-header")) buttons.before(message);
    else form.prepend(message);
    return message;
  };
  const fail = (form, pressed, ...content) => {
    const message = addError(form, pressed, ...content);
    message.focus({ preventScroll: true });
    message.scrollIntoView({ block: "center" });
  };

  // ---- The end of a session ----

  // The entries may be secret, so they stay in their fields and are never stored. The user signs in beside them.
  const sessionEnded = () => [
    "Your session has ended, so this form is not saved. ",
    Object.assign(document.createElement("a"), { href: SIGN_IN, target: "_blank", textContent: "Sign in again in a new tab" }),
    ", then submit it here.",
  ];

  // Gives the page's forms the CSRF token of a newer session. Returns false unless there is one for the same tenant.
  const renewToken = async () => {
    const own = document.querySelector("main").dataset;
    const response = await fetch(location.href, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    const latest = parse(await response.text()).querySelector("main#content")?.dataset;
    if (!latest?.csrf || latest.csrf === own.csrf || latest.csrfTenant !== own.csrfTenant) return false;
    for (const input of document.querySelectorAll("[name=csrf]")) input.value = latest.csrf;
    own.csrf = latest.csrf;
    return true;
  };

  // A background request, such as a live update, must not take the user away from a form with unsaved entries.
  let editedForm = null;
  document.addEventListener("input", ({ target }) => {
    if (target.form?.matches("[method=post]")) editedForm = target.form;
  });
  document.addEventListener("htmx:after:request", (event) => {
    if (!editedForm?.isConnected || !event.detail.ctx.hx.redirect?.startsWith(SIGN_IN)) return;
    event.preventDefault();
    if (!editedForm.querySelector("#failure")) addError(editedForm, null, ...sessionEnded());
  });

  // ---- Results ----

  // The browser would post again after Back or a reload. A replaced history entry is loaded with GET instead.
  const forgetPost = () => {
    if (!document.querySelector("main[data-posted]")) return;
    history.replaceState(null, "", document.querySelector("a[data-continue]")?.href ?? location.href);
  };

  // Resolves once the page's style sheets and scripts are in this document too.
  const loadAssets = (page) => {
    const urlOf = (asset) => asset.getAttribute("href") ?? asset.getAttribute("src");
    const assetsOf = ({ head }) => [...head.querySelectorAll("link[rel=stylesheet], script[src]")];
    const loaded = assetsOf(document).map(urlOf);
    return Promise.all(assetsOf(page).filter((asset) => !loaded.includes(urlOf(asset))).map((asset) => new Promise((resolve) => {
      const copy = document.createElement(asset.localName);
      for (const { name, value } of asset.attributes) copy.setAttribute(name, value);
      copy.onload = copy.onerror = resolve;
      document.head.append(copy);
    })));
  };

  const show = async (page, unsavedForm) => {
    await loadAssets(page);
    document.title = page.title;
    document.body.className = page.body.className;
    document.body.innerHTML = page.body.innerHTML;
    htmx.process(document.body);
    await Promise.resolve(); // ui.js enhances the new fields first.
    document.dispatchEvent(new Event("relay:shown"));
    if (unsavedForm) editedForm = returnedForms.keepEntries(unsavedForm);
    forgetPost();
    scrollTo(0, 0);
    document.querySelector("main").focus({ preventScroll: true });
    revealMessage();
  };

  const post = async (form, pressed) => {
    const body = new URLSearchParams(new FormData(form));
    if (pressed?.name) body.append(pressed.name, pressed.value);
    body.set("keeps_entries", "yes");
    const response = await fetch(pressed?.getAttribute("formaction") ?? form.getAttribute("action"), { method: "POST", body, signal: AbortSignal.timeout(TIMEOUT_MS) });
    return [response, await response.text()];
  };

  const submit = async (form, pressed) => {
    let response, text;
    try {
      [response, text] = await post(form, pressed);
      if (response.status === 403 && await renewToken()) [response, text] = await post(form, pressed);
    } catch {
      return fail(form, pressed, NO_RESPONSE);
    }
    if (response.redirected) {
      // With `next`, the form was saved, and only the page after it needs a new session.
      const { pathname, searchParams } = new URL(response.url);
      if (pathname === SIGN_IN && !searchParams.has("next")) return fail(form, pressed, ...sessionEnded());
      // The form stays busy until the next page has loaded.
      return new Promise(() => location.assign(response.url));
    }
    const page = parse(text);
    // Any other markup may be a proxy's.
    if (page.querySelector("main#content") && !page.querySelector(".problem")) return show(page, returnedForms.isUnsaved(response, page) && form);
    // The user now knows the result, so the next attempt counts as new. After a server error, the form may have acted.
    if (response.status < 500 && form.elements.once) form.elements.once.value += "r";
    fail(form, pressed, page.querySelector(".problem [role=alert]")?.lastChild.textContent.trim() ?? NO_RESPONSE);
  };

  document.addEventListener("submit", async (event) => {
    const form = event.target;
    if (!form.matches("[method=post]") || !form.querySelector("input:not([type=hidden]), select, textarea")) return;
    event.preventDefault();
    if (form.ariaBusy) return;
    form.ariaBusy = "true";
    try {
      await submit(form, event.submitter);
    } finally {
      form.ariaBusy = null;
    }
  }, { capture: true });
  addEventListener("pageshow", () => {
    for (const form of document.forms) form.ariaBusy = null;
  });

  forgetPost();
  revealMessage();
})();
