// What the cart's page shows, and what its controls do. What comes from the store is shown as text, never as markup.

"use strict";

const $ = id => document.getElementById(id);
// A stored name must not reorder the text around it.
const printable = text => String(text).replace(/[\p{Cc}\p{Bidi_Control}]/gu,
  control => "\\u" + control.charCodeAt(0).toString(16).padStart(4, "0"));
const element = (name, text, attributes) => {
  const made = Object.assign(document.createElement(name), attributes || {});
  if (text !== undefined) made.textContent = printable(text);
  return made;
};
const itemText = ({ name, amount }) => amount > 1 ? amount + " × " + name : name;
let members = [], sides = [];

// What a request came to, for people: the whole receipt is the text's title.
const receiptText = receipt => {
  const answers = /answers=([^;]*)/.exec(receipt || "");
  if (!answers) return "done";
  const all = answers[1].split(",").map(answer => answer.split(":"));
  const kept = all.filter(answer => answer[1] !== "failed")
    .map(answer => answer[0] + (answer[2] === "fallback" ? " (fallback)" : ""));
  const silent = all.filter(answer => answer[1] === "failed").map(answer => answer[0]);
  return "kept by " + kept.join(" and ") + (silent.length ? ", not by " + silent.join(" and ") : "");
};

// What events put in, as far as they were seen live.
const contents = new Map();
const eventName = event => event.replica + "#" + event.counter;
const itemsOf = says => {
  if (/^\{"(order-\d+_register|checkouts_max)"/.test(says)) return "a checkout";
  if (says === "{}") return "a removal";
  // A node cuts a long text short, so it need not be JSON.
  const lot = /^\{"(.*?)(_map":|_counter":|…$)/.exec(says);
  if (lot) return (/_counter":-/.test(says) ? "a removal of " : "") + lot[1];
  const text = /^"(.*)" \(/.exec(says);
  return text ? text[1].replaceAll("\\n", ", ") || "nothing" : says;
};
const named = events => [...new Set(events.map(event => contents.get(eventName(event)) || "what was there"))]
  .join("; ");

// Who keeps the cart.
const owners = new Map();
async function ownersOf(member, query) {
  if (!owners.has(query)) {
    const places = JSON.parse((await call(member, "GET", "/admin/ring?" + query)).text).primaries;
    owners.set(query, places.map(place => place.name));
  }
  return owners.get(query);
}

// A side of the page: one node and what the cart looks like through it.
class Side {
  constructor(root, member) {
    this.root = root;
    // Null while there is no answer to show.
    this.cart = null;
    this.working = Promise.resolve();
    this.checkoutIDs = {};
    // Reads by their numbers: the latest that has begun, and the latest that is shown.
    this.reads = { begun: 0, shown: 0 };
    this.title = element("h2");
    this.address = element("div", "", { className: "note" });
    this.status = element("div", undefined, { className: "status", role: "status" });
    this.form = element("form");
    this.input = element("input", undefined, { type: "text", placeholder: "milk", maxLength: 100 });
    this.form.append(this.input, element("button", "Put in"));
    this.form.onsubmit = event => {
      event.preventDefault();
      const item = this.input.value.trim();
      if (item) this.change("put in " + item, () => putIn(this.member, item));
      this.input.value = "";
    };
    this.list = element("div");
    this.list.setAttribute("aria-live", "polite");
    this.note = element("div", "", { className: "note" });
    this.log = element("div", undefined, { className: "log" });
    this.checkoutButton = element("button", "Check out", { type: "button", className: "checkout" });
    this.checkoutButton.onclick = () => this.change("check out", () => this.checkOut());
    root.append(this.title, this.address, this.status, this.form, this.list, this.checkoutButton, this.note, this.log);
    this.use(member);
  }

  use(member) {
    this.member = member;
    this.title.textContent = printable("through " + member.name);
    this.address.textContent = printable(member.http);
    this.input.setAttribute("aria-label", "item to put in, through " + member.name);
  }

  // The nodes that a partition leaves with this one.
  get group() { return halves().find(half => half.includes(this.member)); }

  // The id is kept until the checkout has an answer, so the next click is a retry, also through another node.
  async checkOut() {
    const cart = path("datatypes");
    this.checkoutIDs[cart] ||= randomID();
    try {
      const items = await checkOut(this.member, this.checkoutIDs[cart]);
      delete this.checkoutIDs[cart];
      return { summary: "bought " + (items.map(itemText).join(", ") || "nothing") };
    } catch (error) {
      if (error.status < 500) throw error;
      const reason = error.status ? "needs a majority of the cart's owners (" + error.message + ")" : error.message;
      throw new Error(reason + "; try again, nothing is bought twice");
    }
  }

  // One change after the other, as a person's are.
  change(what, body) {
    this.working = this.working.then(async () => {
      this.say(what + " …");
      try {
        const done = await body();
        this.say(what + ": " + (done.summary || receiptText(done.receipt)), false, done.receipt);
      } catch (error) {
        this.say(what + ": " + error.message + (error.isUnknown ? "; it may have been applied" : ""), true);
      }
      await this.refresh();
    });
    return this.working;
  }

  say(text, isError, title) {
    this.note.textContent = printable(text.trim().replaceAll("\n", " "));
    this.note.title = title || "";
    this.note.classList.toggle("error", !!isError);
  }

  // The feed says when the cart has changed. It needs a majority of the owners, so a side without one goes on asking.
  follow() {
    this.unfollow?.();
    // Reads that are under way are of another cart or through another node.
    this.show(++this.reads.begun, "reading");
    this.root.dataset.feed = "waiting";
    const name = $("name").value || "alice";
    const url = base(this.member) + "/types/" + rules[$("rule").value] + "/buckets/carts/changes?prefix=";
    this.unfollow = followChanges(url + encodeURIComponent(name), {}, {
      changes: changes => { if (changes.some(change => change.key === name)) this.refresh(); },
      live: isLive => {
        this.root.dataset.feed = isLive ? "live" : "waiting";
        this.refresh();
      },
    });
  }

  get isLive() { return this.root.dataset.feed === "live" && !$("parted").checked; }

  // A live feed reports changes, but not that its node hangs.
  async poll() {
    const isCurrent = this.isLive && this.root.dataset.state === "ok" && await isUp(this.member);
    await (isCurrent ? this.showMerges() : this.refresh());
  }

  async refresh() {
    const number = ++this.reads.begun, member = this.member;
    try {
      const cart = await readCart(member);
      const warning = "No majority of the cart's owners answers: changes through other nodes may be missing.";
      this.show(number, cart.isPartial ? "partial" : "ok", cart, cart.isPartial ? warning : "");
    } catch (error) {
      if (error.status || await isUp(member)) {
        this.show(number, "failed", null, "The cart cannot be read: " + error.message);
      } else {
        const other = await this.substitute();
        this.show(number, "down", null, member.name + " is down: it does not answer."
          + (other ? "" : " No other node answers either."), other);
      }
    }
    if (this.cart) await this.showMerges();
  }

  // A node that answers: if possible one of the same half, and not that of the other side.
  async substitute() {
    const free = members.filter(member => !sides.some(side => side.member === member));
    const candidates = [...new Set([...free.filter(member => this.group.includes(member)), ...free, ...members])]
      .filter(member => member !== this.member);
    for (const member of candidates) if (await isUp(member)) return member;
  }

  // Shows the outcome of a read, unless that of a later one is shown. `other` is a node to offer instead of this one.
  show(number, state, cart, warning, other) {
    if (number < this.reads.shown) return;
    this.reads.shown = number;
    this.root.dataset.state = state;
    this.cart = cart;
    this.form.hidden = state === "down";
    this.checkoutButton.hidden = !typed() || state === "down";
    if (!cart) this.log.replaceChildren();
    showWire();
    // Only what has changed is put anew: a button under somebody's finger stays.
    const shown = JSON.stringify([cart?.siblings, warning, other?.name]);
    if (shown === this.shown) return;
    this.shown = shown;
    this.status.replaceChildren(...(warning ? [element("p", warning, { className: "error" })] : []));
    if (other) {
      const button = element("button", "Shop through " + other.name, { type: "button" });
      button.onclick = () => {
        this.use(other);
        this.say("");
        this.follow();
        this.refresh();
      };
      this.status.append(button);
    }
    if (cart) this.showItems(cart); else this.list.replaceChildren();
  }

  showItems(cart) {
    const siblings = cart.siblings.filter((each, index) => each.length || index === 0);
    const shown = siblings.map((items, index) => {
      const box = element("div", undefined, { className: siblings.length > 1 ? "sibling" : "" });
      if (siblings.length > 1) box.append(element("h3", "sibling " + (index + 1)));
      const list = element("ul");
      for (const item of items) {
        const row = element("li");
        row.dataset.item = item.name;
        row.append(element("span", itemText(item)));
        const button = element("button", "take out", { type: "button" });
        button.onclick = () => {
          const seen = this.cart;
          this.change("take out " + item.name, () => takeOut(this.member, item.name, seen));
        };
        row.append(button);
        list.append(row);
      }
      box.append(items.length ? list : element("p", "The cart is empty."));
      return box;
    });
    if (siblings.length > 1) {
      const button = element("button", "Unite the siblings", { type: "button" });
      button.onclick = () => this.change("unite the siblings", () => rewrite(this.member, () => {}));
      shown.push(button);
    }
    this.list.replaceChildren(...(shown.length ? shown : [element("p", "The cart is empty.")]));
  }

  // What the cart's owners on this side remember of its merges.
  async showMerges() {
    const query = "type=" + rules[$("rule").value] + "&bucket=carts&key="
      + encodeURIComponent($("name").value || "alice");
    let merges = [];
    try {
      const names = await ownersOf(this.member, query);
      const asked = this.group.filter(member => names.includes(member.name)).map(async member => {
        const told = JSON.parse((await call(member, "GET", "/admin/explain?" + query)).text);
        for (const live of told.live) contents.set(eventName(live.event), itemsOf(live.says || ""));
        return (told.merges || []).map(merge => ({ ...merge, at: member.name }));
      });
      merges = (await Promise.allSettled(asked)).flatMap(answer => answer.value || [])
        .sort((a, b) => a.agoMilliseconds - b.agoMilliseconds);
    } catch { return; }
    if (!this.cart) return;
    const list = element("ul");
    for (const merge of merges.slice(0, 5)) {
      const part = (events, before, after) => events.length ? before + named(events) + after : "";
      const what = [part(merge.arrived, "", " came" + (merge.from ? " from " + merge.from : "")),
        part(merge.replaced, "", " went"), part(merge.discarded, "", " was discarded"),
        part(merge.stayed, "beside ", "")].filter(each => each).join(", ");
      list.append(element("li", (merge.agoMilliseconds / 1000).toFixed(1) + " s ago, " + merge.at + ": " + what));
    }
    this.log.replaceChildren(...(merges.length ? [element("h3", "merges on this side"), list] : []));
  }
}

const halves = () => {
  const half = Math.ceil(members.length / 2);
  return [members.slice(0, members.length - half), members.slice(members.length - half)];
};

// Two groups of nodes that do not hear each other: each does it to what it sends. A node that is down is left out,
// since the other end of a link suffices to cut it.
async function part(isParted) {
  const groups = halves();
  const results = await Promise.allSettled(groups.flatMap((group, index) => group.map(member => {
    if (!isParted) return call(member, "DELETE", "/admin/faults");
    const rules = groups[1 - index].map(other => ({ to: other.name, cut: "break" }));
    return call(member, "PUT", "/admin/faults", JSON.stringify({ rules }), { "Content-Type": "application/json" });
  })));
  const failures = results.map(result => result.reason).filter(Boolean);
  const refusal = failures.find(error => error.status);
  if (refusal || failures.length === results.length) throw refusal || failures[0];
}

// The dashboard and the command line cut links too.
let switchings = 0;
async function followFaults() {
  const before = switchings;
  if ($("parted").disabled) return;
  const answers = await Promise.allSettled(sides.map(side => call(side.member, "GET", "/admin/faults")));
  const tables = answers.filter(answer => answer.value?.status === 200).map(answer => JSON.parse(answer.value.text));
  if (before !== switchings || !tables.length) return;
  $("parted").checked = tables.some(table => table.rules.some(rule => rule.cut));
  showWire();
}

function showWire() {
  const isParted = $("parted").checked;
  const down = [...new Set(sides.filter(side => side.root.dataset.state === "down").map(side => side.member.name))];
  const isOneHalf = sides[0].group.includes(sides[1].member);
  let text = isParted && !isOneHalf ? "partitioned" : "connected";
  if (down.length) text = down.join(" and ") + (down.length > 1 ? " are down" : " is down");
  $("sides").classList.toggle("parted", text !== "connected");
  $("wire").textContent = text === "connected" ? "⇄" : "⇎";
  $("wireText").textContent = printable(text);
}

async function refresh() { await Promise.all(sides.map(side => side.refresh())); }

async function begin() {
  const layout = JSON.parse(await (await fetch("/admin/layout")).text());
  members = layout.members;
  const known = new Set(layout.bucketTypes.map(type => type.name));
  for (const option of [...$("rule").options]) if (!known.has(rules[option.value])) option.remove();
  sides = [new Side($("left"), members[0]), new Side($("right"), members[members.length - 1])];
  const faults = await fetch("/admin/faults").catch(() => null);
  if (members.length > 1 && faults && faults.ok) {
    $("parted").disabled = false;
    $("parted").checked = JSON.parse(await faults.text()).rules.some(rule => rule.cut);
  } else {
    $("partedText").textContent = "partition the network (needs a cluster started with --allow-faults)";
  }
  $("parted").onchange = async () => {
    switchings += 1;
    $("parted").disabled = true;
    try {
      await part($("parted").checked);
    } catch (error) {
      for (const side of sides) side.say("partition: " + error.message, true);
      $("parted").checked = !$("parted").checked;
    }
    $("parted").disabled = false;
    showWire();
    await refresh();
  };
  const follow = () => {
    for (const side of sides) side.follow();
    return refresh();
  };
  $("name").onchange = follow;
  $("rule").onchange = follow;
  showWire();
  await follow();
  document.body.dataset.ready = "yes";
  // Each on its own, so that a node that hangs delays only its side.
  await Promise.all([...sides.map(side => () => side.poll()), followFaults].map(async poll => {
    while (true) {
      await new Promise(done => setTimeout(done, 700));
      await poll();
    }
  }));
}
begin().catch(error => document.body.append(element("p", "The page cannot go on: " + error.message,
  { className: "error" })));
