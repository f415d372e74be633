// How the dashboard asks a node: with the login, and at the node's admin port if it has one.

"use strict";

// The value of `Authorization`. It is in no storage, cookie or URL, so a reload forgets it.
let authorization = null;
const basic = (user, password) => "Basic " + btoa(String.fromCharCode(...new TextEncoder().encode(user + ":" + password)));

const originOf = member => location.protocol + "//" + member.http;
// By a node's origin, the one at which it serves /admin.
const adminOrigins = new Map();

// With `credentials: "omit"` a 401 comes to the page instead of opening the browser's own dialog.
const send = (url, options) =>
  fetch(url, { credentials: "omit", cache: "no-store", signal: AbortSignal.timeout(4000), ...options });

// Without a login, the request needs no preflight, which the 421 would fail.
async function adminOriginOf(origin) {
  if (!adminOrigins.has(origin)) {
    const answer = await send(origin + "/admin/layout", { method: "HEAD" });
    const url = new URL(origin);
    if (answer.status === 421) url.port = answer.headers.get("X-Coterie-Admin-Port");
    adminOrigins.set(origin, url.origin);
  }
  return adminOrigins.get(origin);
}

// Returns the answer's JSON. An error has a `status` if the node answered.
async function ask(origin, path, method = "GET", body) {
  const headers = {};
  if (authorization) headers.Authorization = authorization;
  if (body) headers["Content-Type"] = "application/json";
  let answer, text;
  try {
    answer = await send(await adminOriginOf(origin) + path, { method, headers, body: body && JSON.stringify(body) });
    text = await answer.text();
  } catch {
    // The node may return with another admin port.
    const tried = adminOrigins.get(origin) || origin;
    adminOrigins.delete(origin);
    throw new Error("no answer from " + tried);
  }
  if (answer.ok) return JSON.parse(text);
  if (answer.status === 421) adminOrigins.delete(origin);
  throw Object.assign(new Error(text.trim() || "status " + answer.status),
    { status: answer.status, code: answer.headers.get("X-Coterie-Error") });
}

// The answer of the first node that gives one. A refusal would be the same at the others.
async function askAny(origins, path) {
  let failure;
  for (const origin of new Set(origins)) {
    try {
      return await ask(origin, path);
    } catch (error) {
      if (error.status < 500) throw error;
      failure = error;
    }
  }
  throw failure;
}
