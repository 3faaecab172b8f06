// Adds a form to each operation that sends a real request to this gateway. The key is kept only in its input.
(() => {
  const TIMEOUT_MS = 90000, MAX_SHOWN_CHARACTERS = 200000, JSON_TYPE = "application/json";
  document.documentElement.dataset.script = "";

  // Children that are strings become text, never markup.
  const element = (tag, properties, ...children) => {
    const created = Object.assign(document.createElement(tag), properties);
    created.append(...children);
    return created;
  };
  const field = (label, control) =>
    element("div", { className: "field" }, element("label", { htmlFor: control.id }, label), control);

  // Indent JSON without parsing it, which would round large numbers.
  const indent = (json) => {
    let depth = 0;
    const newLine = () => `\n${"  ".repeat(depth)}`;
    return json.replace(/"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, (token) => {
      if (token === "{" || token === "[") { depth += 1; return token + newLine(); }
      if (token === "}" || token === "]") { depth = Math.max(depth - 1, 0); return newLine() + token; }
      return { ",": `,${newLine()}`, ":": ": " }[token] ?? token.trim();
    });
  };
  // As in the console, bidirectional controls are made visible, so that they cannot reorder the text around them.
  const revealControls = (text) =>
    text.replace(/\p{Bidi_Control}/gu, (each) => `\\u${each.charCodeAt(0).toString(16).padStart(4, "0")}`);
  const block = (text) => element("pre", { tabIndex: 0 }, revealControls(text));

  const buildRequest = ({ method, path }, inputs, body) => {
    const headers = new Headers(), query = new URLSearchParams();
    const key = document.getElementById("api-key").value.trim();
    if (key) headers.set("Authorization", `Bearer ${key}`);
    if (body?.value) headers.set("Content-Type", JSON_TYPE);
    for (const [{ name, in: place }, { value }] of inputs) {
      if (place === "path") path = path.replace(`{${name}}`, encodeURIComponent(value));
      else if (value) (place === "query" ? query : headers).set(name, value);
    }
    const options = { method, headers, body: body?.value || null, credentials: "omit", cache: "no-store" };
    // The URL is relative to this page, which may be under a path prefix.
    return new Request(query.size ? `.${path}?${query}` : `.${path}`, { ...options, signal: AbortSignal.timeout(TIMEOUT_MS) });
  };

  const describeResponse = async (request, response) => {
    const text = await response.text(), shown = text.slice(0, MAX_SHOWN_CHARACTERS);
    const status = element("span", { className: `state ${response.ok ? "good" : "bad"}` }, `${response.status} ${response.statusText}`);
    const headers = [...response.headers].map((each) => each.join(": ")).join("\n");
    return [
      element("p", {}, status, " ", element("code", {}, `${request.method} ${request.url}`)),
      text ? block(response.headers.get("content-type")?.includes("json") ? indent(shown) : shown) : "",
      shown === text ? "" : element("p", { className: "hint" }, "The response is truncated. Use curl to see all of it."),
      element("details", {}, element("summary", {}, "Response headers"), block(headers)),
    ];
  };

  const createForm = (id, operation) => {
    const inputs = new Map(operation.parameters.map((each) => [each, element("input", {
      id: `${id}-${each.in}-${each.name}`, required: each.required, placeholder: each.placeholder,
      autocomplete: "off", spellcheck: false,
    })]));
    const fields = (isRequired) => element("div", { className: "field-row" }, ...[...inputs]
      .filter(([each]) => each.required === isRequired)
      .map(([each, input]) => field(each.in === "header" ? `${each.name} (header)` : each.name, input)));
    const optional = fields(false);
    const body = operation.body === null ? null : element("textarea", {
      id: `${id}-request-body`, value: operation.body, rows: Math.min(operation.body.split("\n").length + 1, 16), spellcheck: false,
    });
    const button = element("button", {}, "Send request"), result = element("div", { role: "status" });
    const form = element(
      "form", { className: "try" }, element("h3", {}, "Try it"), fields(true), body ? field("Body", body) : "",
      optional.children.length ? element("details", {}, element("summary", {}, "Optional parameters"), optional) : "",
      element("div", { className: "actions" }, button, element("a", { href: "#credentials" }, "Set the API key")), result,
    );
    form.addEventListener("submit", async (event) => {
      event.preventDefault();
      if (button.ariaDisabled) return;
      button.ariaDisabled = "true";
      result.replaceChildren(element("p", { className: "quiet" }, "Waiting for the response…"));
      try {
        const request = buildRequest(operation, inputs, body);
        result.replaceChildren(...await describeResponse(request, await fetch(request)));
      } catch (error) {
        result.replaceChildren(element("p", { className: "error" }, `The request failed: ${error.message}`));
      }
      button.ariaDisabled = null;
    });
    return form;
  };

  // The toggle event does not bubble, so capture it.
  document.addEventListener("toggle", ({ target }) => {
    const slot = target.querySelector(":scope > [data-operation]");
    slot?.replaceWith(createForm(target.id, JSON.parse(slot.dataset.operation)));
  }, true);

  const openTarget = () => document.getElementById(location.hash.slice(1))?.closest("details")?.setAttribute("open", "");
  addEventListener("hashchange", openTarget);
  openTarget();
})();
