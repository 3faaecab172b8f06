// A step that shows a secret is the response to a form. Replace its history entry, so that a reload does not resubmit.
history.replaceState(null, "", location.href);

// A test event is sent in the background, so that the secret stays on the page. Show a failure as a page.
document.addEventListener("htmx:response:error", ({ detail: { ctx } }) => {
  if (ctx.sourceElement.matches("#start form")) ctx.sourceElement.submit();
});

// Not every browser opens a folded section when a link points into it.
document.addEventListener("click", ({ target }) => {
  if (target.matches('a[href="#secret"]')) document.getElementById("change-secret").open = true;
});
