// How the cart's page reads and changes a cart through one node. `coterie cart` keeps the same fields and operation ids: its Cart.swift
// and Checkout.swift explain them.

"use strict";

const rules = { map: "maps", siblings: "siblings", lww: "lww" };
const base = member => location.protocol + "//" + member.http;
const lines = text => text.split("\n").filter(line => line);
const typed = () => $("rule").value === "map";
const path = kind => "/types/" + rules[$("rule").value] + "/buckets/carts/" + kind + "/"
  + encodeURIComponent($("name").value || "alice");
const randomID = () => [...crypto.getRandomValues(new Uint32Array(3))].map(part => part.toString(36)).join("-");

// An error has a `status` if the node has answered.
async function call(member, method, path, body, headers, timeout = 8000) {
  let answer, text;
  try {
    answer = await fetch(base(member) + path, {
      method, body, headers: headers || {}, signal: AbortSignal.timeout(timeout), cache: "no-store" });
    text = await answer.text();
  } catch {
    throw Object.assign(new Error(member.name + " does not answer"), { isUnknown: method !== "GET" });
  }
  if (!answer.ok && answer.status !== 404 && answer.status !== 300) {
    let reason = text.trim();
    try { reason = JSON.parse(text).detail || reason; } catch {}
    throw Object.assign(new Error(answer.status + ": " + reason), { status: answer.status,
      code: answer.headers.get("X-Coterie-Error"),
      isUnknown: answer.headers.get("X-Coterie-Outcome") === "unknown",
      isOrdered: /ordered=true/.test(answer.headers.get("X-Coterie-Receipt")) });
  }
  return { status: answer.status, text, receipt: answer.headers.get("X-Coterie-Receipt") };
}

const post = (member, url, body, headers) => call(member, "POST", url, JSON.stringify(body),
  { "Content-Type": "application/json", ...headers });
const isUp = member => call(member, "GET", "/live", undefined, undefined, 4000)
  .then(() => true, error => !!error.status);

// The counters of a cart: one for each addition, in the item's map. Stored carts also have one with the item's name.
const countersIn = fields => Object.entries(fields).filter(([field]) => field.endsWith("_counter"));
const lotsIn = fields => [
  ...countersIn(fields).map(([field, amount]) => ({ item: field.slice(0, -8), field, amount })),
  ...Object.entries(fields).filter(([parent]) => parent.endsWith("_map")).flatMap(([parent, inner]) =>
    countersIn(inner).map(([field, amount]) => ({ item: parent.slice(0, -4), parent, field, amount })))];

function itemsIn(lots) {
  const amounts = new Map();
  for (const { item, amount } of lots) if (amount > 0) amounts.set(item, (amounts.get(item) || 0) + amount);
  return [...amounts.keys()].sort().map(name => ({ name, amount: amounts.get(name) }));
}

// The update that empties these lots.
function emptying(lots) {
  const cart = { update: {}, remove: [] };
  for (const [index, { parent, field }] of lots.entries()) {
    const map = parent ? cart.update[parent] ||= { update: {}, remove: [] } : cart;
    if (index < 900) map.update[field] = "reset"; else map.remove.push(field);
  }
  return cart;
}

// The cart as a majority of its owners has it; failing that as any replica has it, which `isPartial` says.
async function readCart(member) {
  try {
    return await readCartWith(member, "?r=quorum&pr=quorum&timeout=2000");
  } catch (error) {
    if (!(error.status >= 500)) throw error;
    return { ...await readCartWith(member, "?r=1"), isPartial: true };
  }
}

async function readCartWith(member, query) {
  if (typed()) {
    const found = JSON.parse((await call(member, "GET", path("datatypes") + query)).text);
    const lots = lotsIn(found.value || {});
    return { context: found.context || null, lots, siblings: [itemsIn(lots)] };
  }
  const answer = await call(member, "GET", path("keys") + query, undefined,
    { Accept: "application/vnd.coterie.object+json" });
  if (answer.status === 404) return { context: null, siblings: [] };
  const found = JSON.parse(answer.text);
  return { context: found.context,
    siblings: found.siblings.map(each => lines(each.value || "").map(name => ({ name, amount: 1 }))) };
}

// Reads, changes the union of what is there, and writes it in place of what was read.
async function rewrite(member, change) {
  const read = await readCart(member);
  const items = new Set(read.siblings.flat().map(item => item.name));
  change(items);
  const headers = { "Content-Type": "text/plain" };
  if (read.context) headers["X-Riak-Vclock"] = read.context;
  return call(member, "PUT", path("keys") + "?w=2", [...items].sort().join("\n"), headers);
}

function putIn(member, item) {
  if (!typed()) return rewrite(member, items => items.add(item));
  const lot = { update: { [randomID() + "_counter"]: 1 } };
  return post(member, path("datatypes") + "?w=1", { update: { [item + "_map"]: lot } });
}

// Takes the units that the read `seen` has.
function takeOut(member, item, seen) {
  if (!typed()) return rewrite(member, items => items.delete(item));
  return post(member, path("datatypes") + "?w=1",
    { ...emptying(seen.lots.filter(lot => lot.item === item)), context: seen.context });
}

// Returns what the checkout `id` has bought, now or in an earlier attempt.
async function checkOut(member, id) {
  const cart = path("datatypes") + "?ordered=all&timeout=5000";
  const isMine = text => { try { return JSON.parse(text).id === id; } catch { return false; } };
  let answeredTurn, refusals = 0;
  while (true) {
    const found = JSON.parse((await call(member, "GET", cart)).text), fields = found.value || {};
    const order = Object.values(fields).find(isMine);
    if (order) return JSON.parse(order).items;
    const lots = lotsIn(fields), items = itemsIn(lots), turn = fields.checkouts_max || 0;
    if (!items.length) return [];
    if (turn === answeredTurn) {
      await post(member, cart, { update: { checkouts_max: turn + 1 } });
      continue;
    }
    const purchase = { ...emptying(lots), context: found.context };
    purchase.update.checkouts_max = turn + 1;
    purchase.update["order-" + turn % 32 + "_register"] = JSON.stringify({ id, items });
    try {
      await post(member, cart, purchase, { "X-Coterie-Operation-Id": "checkout-" + turn });
    } catch (error) {
      const isRemembered = error.code === "operation_refused" && error.isOrdered;
      if (!isRemembered || ++refusals === 3) throw error;
    }
    answeredTurn = turn;
  }
}
