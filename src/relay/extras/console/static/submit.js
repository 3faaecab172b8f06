// Submits a form that has fields without leaving its page, so that an error or a question keeps them. See forms.js.
(() => {
  const TIMEOUT_MS = 120000;
  const NO_RESPONSE = "Relay did not respond, so this may not have been saved. Check your connection and try again.";

  const revealMessage = () => {
    const message = returnedForms.focusMessage();
    // A field may be taller than the screen, and its error is below it.
    if (message?.matches(".field-error")) (message.closest(".field") ?? message).scrollIntoView({ block: "center" });
    message?.scrollIntoView({ block: message.matches("[data-question]") ? "center" : "nearest" });
  };

  // Shows the text of an error page above the form's buttons.
  const fail = (form, pressed, text) => {
    const message = Object.assign(document.createElement("p"), { id: "failure", className: "error", textContent: text, tabIndex: -1 });
    message.setAttribute("role", "alert");
    document.getElementById("failure")?.remove();
    const buttons = pressed?.closest(".actions, p") ?? pressed;
    if (buttons && form.contains(buttons) && !buttons.closest(".page-header, .code-header")) buttons.before(message);
    else form.prepend(message);
    message.focus({ preventScroll: true });
    message.scrollIntoView({ block: "center" });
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
    htmx.swap(document.body, page.body.innerHTML, { swapStyle: "innerHTML", settleDelay: 0 });
    await Promise.resolve(); // ui.js enhances the new fields first.
    document.dispatchEvent(new Event("relay:shown"));
    if (unsavedForm) returnedForms.keepEntries(unsavedForm);
    scrollTo(0, 0);
    document.querySelector("main").focus({ preventScroll: true });
    revealMessage();
  };

  const submit = async (form, pressed) => {
    const body = new URLSearchParams(new FormData(form));
    if (pressed?.name) body.append(pressed.name, pressed.value);
    body.set("keeps_entries", "yes");
    let response, text;
    try {
      response = await fetch(pressed?.getAttribute("formaction") ?? form.getAttribute("action"), { method: "POST", body, signal: AbortSignal.timeout(TIMEOUT_MS) });
      text = await response.text();
    } catch {
      return fail(form, pressed, NO_RESPONSE);
    }
    // The form stays busy until the next page has loaded.
    if (response.redirected) return new Promise(() => location.assign(response.url));
    const page = new DOMParser().parseFromString(text, "text/html");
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

  revealMessage();
})();
