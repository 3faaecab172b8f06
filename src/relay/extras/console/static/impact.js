// Shows a form's impact on recent events whenever the user pauses. It never delays or prevents a submission.
const watchImpact = () => {
  const PAUSE_MS = 600, TIMEOUT_MS = 15000, LINE_PX = 20;
  const panel = document.querySelector("[data-impact-of]");
  if (!panel) return;
  const form = panel.closest("form");
  const names = ["csrf", ...panel.dataset.impactOf.split(" ")];
  const values = (data = new FormData(form)) => `${new URLSearchParams([...data].filter(([name]) => names.includes(name)))}`;

  // The values that the panel describes. A rejected form may have edits that were never checked.
  let shown = form.querySelector("[role=alert], [data-question]") && !panel.children.length ? null : values();
  let timer, isChecking = false;

  const load = (body) => fetch(panel.dataset.url, { method: "POST", body: new URLSearchParams(body), signal: AbortSignal.timeout(TIMEOUT_MS) })
    .then(async (response) => new DOMParser().parseFromString(await response.text(), "text/html").getElementById("impact"))
    .catch(() => null);

  const failure = () => {
    const note = Object.assign(document.createElement("p"), {
      className: "impact notice info", textContent: "Not checked on recent events. The request failed, or your session has expired.",
    });
    note.dataset.impact = "unchecked";
    return note;
  };

  const show = (result) => {
    const isFolded = "folded" in panel.dataset && !panel.querySelector("[open]");
    if (isFolded) for (const each of result?.querySelectorAll("details") ?? []) each.open = false;
    panel.replaceChildren(...result?.children ?? [failure()]);
    // In a sticky bar, the panel may have grown over the question, or over the field that is being edited.
    const focused = document.activeElement;
    const field = (focused.closest("[data-question]") ?? focused.closest("input, select, textarea"))?.getBoundingClientRect();
    const bar = panel.closest(".save-bar")?.getBoundingClientRect();
    const covered = bar && field && field.top < innerHeight ? field.bottom - bar.top : 0;
    if (covered > 0) scrollBy(0, covered + LINE_PX);
  };

  // One request runs at a time. Its result is dropped if the values have changed meanwhile.
  const check = async () => {
    if (isChecking) return;
    isChecking = true;
    const sent = values();
    const result = await load(sent);
    isChecking = false;
    if (sent === values()) {
      shown = sent;
      show(result);
    }
    schedule();
  };

  const schedule = () => {
    clearTimeout(timer);
    const isStale = values() !== shown;
    panel.setAttribute("aria-busy", isStale);
    if (isStale && form.isConnected) timer = setTimeout(check, PAUSE_MS);
  };

  form.addEventListener("input", schedule);
  form.addEventListener("submit", () => clearTimeout(timer));
  form.addEventListener("formdata", ({ formData }) => {
    const isInView = panel.querySelector(".impact, .recent-results")?.getBoundingClientRect().top < innerHeight - 2 * LINE_PX;
    if (isInView && values(formData) === shown) formData.set("impact_seen", "yes");
  });
  window.addEventListener("pageshow", schedule);
  schedule();
};
watchImpact();
document.addEventListener("relay:shown", watchImpact);
