// Return whether the handler's result has a `body` that is neither its payload nor the JSON text of its payload.
(({ body, payload }) => {
  if (body == null || body === payload) return false;
  try {
    return JSON.stringify(typeof body == "string" ? JSON.parse(body) : body) != JSON.stringify(payload);
  } catch {
    return true;
  }
})(__result)
