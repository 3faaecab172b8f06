// The Events page: the selected event's panel, the keyboard and live updates. Without it, a row opens the event's page.
(() => {
  const byId = (id) => document.getElementById(id);
  const results = byId("results"), panel = byId("event-panel"), content = byId("panel-content");
  const rows = () => [...results.querySelectorAll("tr[data-receipt]")];
  const linkOf = (receipt) => rows().find((row) => row.dataset.receipt === receipt)?.querySelector("a");
  const hasRoom = matchMedia("(min-width: 72rem)");

  // ---- The panel. The URL's `event` parameter names the selected event. ----

  const selected = () => new URLSearchParams(location.search).get("event");
  const urlWith = (receipt) => {
    const url = new URL(byId("panel-close").href);
    if (receipt) url.searchParams.set("event", receipt);
    return url;
  };
  const markSelected = () => {
    results.querySelector("[aria-current]")?.removeAttribute("aria-current");
    linkOf(selected())?.setAttribute("aria-current", "true");
  };

  let loading = new AbortController();
  const fill = (html, receipt) => {
    htmx.swap({ text: html, target: content, sourceElement: content });
    content.dataset.shows = receipt;
    content.removeAttribute("aria-busy");
    panel.scrollTop = 0;
  };
  const showSelected = async () => {
    loading.abort();
    const { signal } = loading = new AbortController();
    const receipt = selected(), link = linkOf(receipt);
    // Rows are taller beside the panel, so scroll to keep the user's row in its place.
    const anchor = link ?? results.querySelector("[aria-current]"), top = anchor?.getBoundingClientRect().top;
    markSelected();
    panel.hidden = !receipt;
    if (anchor && hasRoom.matches) scrollBy(0, anchor.getBoundingClientRect().top - top);
    if (!receipt) return fill("", "");
    if (receipt === content.dataset.shows) return content.removeAttribute("aria-busy");
    if (!link) return location.reload();
    const url = new URL(byId("panel-page").href = link.href);
    url.pathname += "/panel";
    url.searchParams.set("back", `/console/events${location.search}`);
    content.ariaBusy = "true";
    const html = await fetch(url, { signal, redirect: "error" })
      .then((response) => response.ok ? response.text() : null).catch(() => null);
    if (signal.aborted) return;
    // The server's version of this URL explains the failure, or asks the user to sign in.
    if (html === null) location.reload();
    else fill(html, receipt);
  };
  // Opening and closing the panel are steps in the history. Moving between rows is not, so Back closes the panel.
  const select = (receipt) => {
    history[receipt && selected() ? "replaceState" : "pushState"](null, "", urlWith(receipt));
    showSelected();
  };
  const close = () => {
    const link = linkOf(selected());
    select(null);
    link?.focus({ preventScroll: true });
  };

  const isPlain = (event) => !(event.ctrlKey || event.metaKey || event.shiftKey || event.altKey);
  document.addEventListener("click", (event) => {
    const row = event.target.closest("#results tr[data-receipt]");
    if (!isPlain(event) || !(row ? hasRoom.matches : event.target.id === "panel-close")) return;
    event.preventDefault();
    if (row) select(row.dataset.receipt);
    else close();
  });
  window.addEventListener("popstate", showSelected);

  // This listener captures, so that it sees an open menu before Escape closes it.
  document.addEventListener("keydown", (event) => {
    if (!isPlain(event) || event.target.matches("input, select, textarea") || document.querySelector(".menu[open]")) return;
    if (event.key === "Escape" && selected()) return close();
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!step || panel.contains(event.target)) return;
    const all = rows(), current = (results.contains(event.target) ? event.target : linkOf(selected()))?.closest("tr");
    const next = current ? all[all.indexOf(current) + step] : all[0];
    if (!next) return;
    event.preventDefault();
    next.querySelector("a").focus({ preventScroll: true });
    next.scrollIntoView({ block: "nearest" });
    if (selected()) select(next.dataset.receipt);
  }, true);
  markSelected();
  linkOf(selected())?.closest("tr").scrollIntoView({ block: "nearest" });

  // ---- Live updates. Each has the whole list. Rows that stay keep their elements, and so their focus. ----

  const ANNOUNCE_MS = 10000;
  let unannounced = 0;
  const merge = (body, fresh) => {
    const old = new Map(rows().map((row) => [row.dataset.receipt, row]));
    const wanted = new Set(fresh.map((row) => row.dataset.receipt));
    for (const [receipt, row] of old) if (!wanted.has(receipt)) row.remove();
    fresh.forEach((row, index) => {
      const kept = old.get(row.dataset.receipt);
      if (kept) {
        for (const cell of ["td.event-status", "td.event-preview"]) kept.querySelector(cell).replaceWith(row.querySelector(cell));
      } else {
        row.classList.add("live");
        body.insertBefore(row, body.rows[index] ?? null);
        unannounced += 1;
      }
    });
  };
  byId("updates")?.addEventListener("relay:update", (event) => {
    event.preventDefault();
    const update = new DOMParser().parseFromString(event.detail, "text/html").body;
    const body = results.querySelector("tbody"), fresh = [...update.querySelectorAll("tr[data-receipt]")];
    if (body && fresh.length) {
      merge(body, fresh);
      const end = results.querySelector(".results-end"), freshEnd = update.querySelector(".results-end");
      if (!end.contains(document.activeElement)) end.replaceWith(freshEnd);
    } else {
      results.replaceChildren(...update.children);
      unannounced += fresh.length;
    }
    markSelected();
  });
  setInterval(() => {
    if (unannounced && byId("announcement")) byId("announcement").textContent = `${unannounced} new`;
    unannounced = 0;
  }, ANNOUNCE_MS);

  // Turning the switch off keeps the rows as they are. Turning it on loads the page, with the same selection.
  byId("live").addEventListener("click", (event) => {
    event.preventDefault();
    const url = urlWith(selected());
    if (event.target.ariaChecked === "false") {
      url.searchParams.delete("from");
      url.searchParams.set("live", "on");
      return location.assign(url);
    }
    event.target.ariaChecked = "false";
    byId("updates").parentElement.remove();
    document.querySelector("input[name=live]").remove();
    for (const link of document.querySelectorAll(".events-page a[href*='live=on']")) {
      const query = new URLSearchParams(link.search);
      query.delete("live");
      link.search = query;
    }
    history.replaceState(null, "", urlWith(selected()));
  });
})();
