// What the page does.

import CoterieRiakConventions

extension CartPage {
    /// Plain JavaScript. What comes from the store is shown as text, never as markup.
    static let script = #"""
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
        const rules = { map: "maps", siblings: "siblings", lww: "lww" };
        const base = member => location.protocol + "//" + member.http;
        const lines = text => text.split("\n").filter(line => line);
        const typed = () => $("rule").value === "map";
        const path = kind => "/types/" + rules[$("rule").value] + "/buckets/carts/" + kind + "/"
          + encodeURIComponent($("name").value || "alice");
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
          try { return Object.keys(JSON.parse(says)).map(name => name.replace(/_counter$/, "")).join(", "); } catch {}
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

        async function call(member, method, path, body, headers) {
          const answer = await fetch(base(member) + path, {
            method, body, headers: headers || {}, signal: AbortSignal.timeout(8000), cache: "no-store" });
          const text = await answer.text();
          if (!answer.ok && answer.status !== 404 && answer.status !== 300) {
            let reason = text.trim();
            try { reason = JSON.parse(text).detail || reason; } catch {}
            throw Object.assign(new Error(answer.status + ": " + reason), { status: answer.status,
              code: answer.headers.get("X-Coterie-Error"),
              isOrdered: /ordered=true/.test(answer.headers.get("X-Coterie-Receipt")) });
          }
          return { status: answer.status, text, receipt: answer.headers.get("X-Coterie-Receipt") };
        }

        const itemsIn = fields => Object.entries(fields)
          .filter(([name, count]) => name.endsWith("_counter") && count > 0)
          .map(([name, amount]) => ({ name: name.slice(0, -8), amount }));

        // Returns what the checkout `id` has bought, now or in an earlier attempt. Checkout.swift of `coterie cart` explains the
        // steps, and uses the same fields and operation ids.
        async function checkOut(member, id) {
          const cart = path("datatypes") + "?ordered=all&timeout=5000";
          const update = (body, headers) => call(member, "POST", cart, JSON.stringify(body),
            { "Content-Type": "application/json", ...headers });
          const isMine = text => { try { return JSON.parse(text).id === id; } catch { return false; } };
          let answeredTurn, refusals = 0;
          while (true) {
            const found = JSON.parse((await call(member, "GET", cart)).text), fields = found.value || {};
            const order = Object.values(fields).find(isMine);
            if (order) return JSON.parse(order).items;
            const items = itemsIn(fields), turn = fields.checkouts_max || 0;
            if (!items.length) return [];
            const changes = { checkouts_max: turn + 1 };
            if (turn === answeredTurn) {
              await update({ update: changes });
              continue;
            }
            const counters = Object.keys(fields).filter(name => name.endsWith("_counter"));
            for (const name of counters.slice(0, 900)) changes[name] = "reset";
            changes["order-" + turn % 32 + "_register"] = JSON.stringify({ id, items });
            try {
              await update({ update: changes, remove: counters.slice(900), context: found.context },
                { "X-Coterie-Operation-Id": "checkout-" + turn });
            } catch (error) {
              const isRemembered = error.code === "operation_refused" && error.isOrdered;
              if (!isRemembered || ++refusals === 3) throw error;
            }
            answeredTurn = turn;
          }
        }

        // A side of the page: one node and what the cart looks like through it.
        class Side {
          constructor(root, member, group) {
            this.root = root;
            this.member = member;
            this.group = group;
            this.cart = { siblings: [], context: null };
            this.working = Promise.resolve();
            this.checkoutIDs = {};
            root.append(element("h2", "through " + member.name), element("div", member.http, { className: "note" }));
            const form = element("form");
            this.input = element("input", undefined, { type: "text", placeholder: "milk", maxLength: 100 });
            this.input.setAttribute("aria-label", "item to put in, through " + member.name);
            form.append(this.input, element("button", "Put in"));
            form.onsubmit = event => {
              event.preventDefault();
              const item = this.input.value.trim();
              if (item) this.change("put in " + item, () => this.add(item));
              this.input.value = "";
            };
            this.list = element("div");
            this.list.setAttribute("aria-live", "polite");
            this.note = element("div", "", { className: "note" });
            this.log = element("div", undefined, { className: "log" });
            this.checkoutButton = element("button", "Check out", { type: "button", className: "checkout" });
            this.checkoutButton.onclick = () => this.change("check out", () => this.checkOut());
            root.append(form, this.list, this.checkoutButton, this.note, this.log);
          }

          // The id is kept until the checkout has an answer, so the next click is a retry.
          async checkOut() {
            const cart = path("datatypes");
            this.checkoutIDs[cart] ||= crypto.getRandomValues(new Uint32Array(4)).join("-");
            try {
              const items = await checkOut(this.member, this.checkoutIDs[cart]);
              delete this.checkoutIDs[cart];
              const names = items.map(({ name, amount }) => amount > 1 ? amount + " × " + name : name);
              return { summary: "bought " + (names.join(", ") || "nothing") };
            } catch (error) {
              if (error.status < 500) throw error;
              throw new Error("needs a majority of the cart's owners; try again, nothing is bought twice ("
                + error.message + ")");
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
                this.say(what + ": " + error.message, true);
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

          async add(item) {
            if (typed()) {
              return call(this.member, "POST", path("datatypes") + "?w=1",
                JSON.stringify({ update: { [item + "_counter"]: 1 } }), { "Content-Type": "application/json" });
            }
            return this.rewrite(items => items.add(item));
          }

          async remove(item) {
            if (typed()) {
              return call(this.member, "POST", path("datatypes"),
                JSON.stringify({ remove: [item + "_counter"], context: this.cart.context }),
                { "Content-Type": "application/json" });
            }
            return this.rewrite(items => items.delete(item));
          }

          // Reads, changes the union of what is there, and writes it in place of what was read.
          async rewrite(body) {
            const read = await this.read();
            const items = new Set(read.siblings.flatMap(sibling => sibling.map(each => each.item)));
            body(items);
            const headers = { "Content-Type": "text/plain" };
            if (read.context) headers["X-Riak-Vclock"] = read.context;
            return call(this.member, "PUT", path("keys") + "?w=2", [...items].sort().join("\n"), headers);
          }

          // The feed says when the cart has changed. It needs a majority of the owners, so a side without one goes on asking.
          follow() {
            this.unfollow?.();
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

          async read() {
            // What the feed reports, a majority has.
            const quorum = this.isLive ? "?r=quorum" : "?r=1";
            if (typed()) {
              const found = JSON.parse((await call(this.member, "GET", path("datatypes") + quorum)).text);
              return { context: found.context || null,
                siblings: [itemsIn(found.value || {}).map(({ name, amount }) => ({ item: name, count: amount }))] };
            }
            const answer = await call(this.member, "GET", path("keys") + quorum, undefined,
              { Accept: "application/vnd.coterie.object+json" });
            if (answer.status === 404) return { context: null, siblings: [] };
            const found = JSON.parse(answer.text);
            return { context: found.context,
              siblings: found.siblings.map(each => lines(each.value || "").map(item => ({ item, count: 1 }))) };
          }

          async refresh() {
            try {
              this.cart = await this.read();
              this.root.dataset.state = "ok";
            } catch (error) {
              this.root.dataset.state = "failed";
              this.say(error.message, true);
            }
            this.show();
            await this.showMerges();
          }

          // Only what has changed is put anew: a button under somebody's finger stays.
          show() {
            this.checkoutButton.hidden = !typed();
            const state = JSON.stringify(this.cart.siblings);
            if (state === this.shown) return;
            this.shown = state;
            const siblings = this.cart.siblings.filter((each, index) => each.length || index === 0);
            const shown = siblings.map((items, index) => {
              const box = element("div", undefined, { className: siblings.length > 1 ? "sibling" : "" });
              if (siblings.length > 1) box.append(element("h3", "sibling " + (index + 1)));
              const list = element("ul");
              for (const { item, count } of items) {
                const row = element("li");
                row.dataset.item = item;
                row.append(element("span", count > 1 ? count + " × " + item : item));
                const button = element("button", "take out", { type: "button" });
                button.onclick = () => this.change("take out " + item, () => this.remove(item));
                row.append(button);
                list.append(row);
              }
              box.append(items.length ? list : element("p", "The cart is empty."));
              return box;
            });
            if (siblings.length > 1) {
              const button = element("button", "Unite the siblings", { type: "button" });
              button.onclick = () => this.change("unite the siblings", () => this.rewrite(() => {}));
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
              merges = (await Promise.all(asked)).flat().sort((a, b) => a.agoMilliseconds - b.agoMilliseconds);
            } catch { return; }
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
          $("sides").classList.toggle("parted", isParted);
          $("wire").textContent = isParted ? "⇎" : "⇄";
          $("wireText").textContent = isParted ? "partitioned" : "connected";
        }

        async function refresh() { await Promise.all(sides.map(side => side.refresh())); }

        async function begin() {
          const layout = JSON.parse(await (await fetch("/admin/layout")).text());
          members = layout.members;
          const known = new Set(layout.bucketTypes.map(type => type.name));
          for (const option of [...$("rule").options]) if (!known.has(rules[option.value])) option.remove();
          const [one, other] = halves();
          sides = [new Side($("left"), members[0], one.length ? one : other),
            new Side($("right"), members[members.length - 1], other)];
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
          while (true) {
            await new Promise(done => setTimeout(done, 700));
            const due = side => side.isLive && side.root.dataset.state === "ok" ? side.showMerges() : side.refresh();
            await Promise.all([...sides.map(due), followFaults()]);
          }
        }
        begin().catch(error => document.body.append(element("p", "The page cannot go on: " + error.message,
          { className: "error" })));
        """#
}
