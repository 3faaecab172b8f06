// What happens when a form comes back with an error or a question, in the console and in the portal.
//
// Both submit with fetch, and show the response in the same document. The entries then move from the old form to the new
// one, so a typed secret stays in the browser and the server never writes it into a page.
window.returnedForms = (() => {
  const entriesOf = (form) => [...form.elements].filter((each) => each.name && each.matches("input:not([type=hidden]), select, textarea"));
  const isBox = (control) => ["checkbox", "radio"].includes(control.type);
  const keyOf = (control) => isBox(control) || control.type === "hidden" ? `${control.name}=${control.value}` : control.name;

  // A page can have several forms with one action, such as one for each row.
  const findAgain = (sent) => {
    const marksOf = (form) => [...form.elements].map((each) => `${each.id} ${keyOf(each)}`);
    const marks = new Set(marksOf(sent));
    const likeness = (form) => marksOf(form).filter((mark) => marks.has(mark)).length;
    const candidates = [...document.forms].filter((form) => ["action", "method"].every((name) => form.getAttribute(name) === sent.getAttribute(name)));
    return candidates.sort((one, other) => likeness(other) - likeness(one))[0];
  };

  // The fields whose stored values someone else changed. They show the new values, as stale_forms.py explains.
  const changedByOthers = (sent, returned) => {
    const digestsOf = (form) => form.elements.shown?.value.split(" ") ?? [];
    const known = digestsOf(sent);
    return digestsOf(returned).filter((each) => !known.includes(each)).map((each) => each.split(":")[0]);
  };

  const unfold = (element) => {
    for (let section = element.closest("details"); section; section = section.parentElement.closest("details")) section.open = true;
  };

  // Returns the form that now has the entries, if there is one.
  const keepEntries = (sent) => {
    const returned = findAgain(sent);
    if (!returned) return null;
    const entered = new Map(entriesOf(sent).map((each) => [keyOf(each), each]));
    const replaced = changedByOthers(sent, returned);
    for (const control of entriesOf(returned)) {
      const old = entered.get(keyOf(control));
      if (!old || replaced.includes(control.name)) continue;
      if (!old.closest("details:not([open])")) unfold(control);
      const property = isBox(control) ? "checked" : "value";
      const isOffered = !control.options || [...control.options].some(({ value }) => value === old.value);
      if (control[property] === old[property] || !isOffered) continue;
      control[property] = old[property];
      control.dispatchEvent(new Event("input", { bubbles: true }));
    }
    return returned;
  };

  // Whether a response is a form that was not saved.
  const isUnsaved = (response, content) => !response.ok || content.querySelector("[data-unsaved]") !== null;

  // Gives the focus to the page's first error, question or result. Returns the element to scroll to, if there is one.
  const focusMessage = () => {
    const first = (...selectors) => selectors.map((each) => document.querySelector(`main ${each}`)).find(Boolean);
    const message = first(".field-error", "[data-question]", "[data-focus]", ".error[role=alert]");
    if (!message) return null;
    unfold(message);
    const target = message.closest(".field, fieldset, form")?.querySelector(`[aria-describedby~="${message.id}"]:is(input, select, textarea)`) ?? message;
    if (target === message) message.tabIndex = -1;
    target.focus({ preventScroll: true });
    return message;
  };

  // A download leaves its form on the screen, so the errors of an earlier try must go.
  document.addEventListener("submit", ({ target: form }) => {
    if (!form.matches("[data-download]")) return;
    for (const message of form.querySelectorAll(".field-error, .error")) message.remove();
    for (const control of form.querySelectorAll("[aria-invalid]")) control.removeAttribute("aria-invalid");
  });

  // An action's inline confirmation may open below the edge of the screen.
  document.addEventListener("toggle", ({ target }) => {
    if (target.matches("details.confirm[open]")) target.scrollIntoView({ block: "nearest" });
  }, { capture: true });

  return { keepEntries, isUnsaved, focusMessage };
})();
