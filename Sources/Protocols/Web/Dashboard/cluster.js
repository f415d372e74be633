// What the dashboard knows of the cluster, and what follows from it: states, rates, hints, lag and the network's sides.

"use strict";

// These two are answers that a sound cluster gives.
const isFailure = counter =>
  counter.startsWith("failed_") && !["failed_precondition_failed", "failed_operation_refused"].includes(counter);

// A member of the layout, and what it last said.
class Member {
  status = null;
  // Per second: each counter of the status, and `reads`, `writes` and `failures`.
  rates = {};
  // Why there is no status. Null too before the first answer.
  problem = null;
  // Its table of faults; null where it allows none, undefined until it has been asked.
  faults = undefined;

  // Rates go by the node's own clock, so a late answer does not distort them.
  take(status) {
    const before = this.status, seconds = before && (status.uptimeMilliseconds - before.uptimeMilliseconds) / 1000;
    if (!before || seconds < 0) {
      this.rates = {};
      this.faults = undefined;
    } else if (seconds > 0) {
      const rates = Object.fromEntries(Object.entries(status.counters)
        .map(([name, count]) => [name, Math.max(0, count - (before.counters[name] || 0)) / seconds]));
      this.rates = { ...rates, reads: rates.gets, writes: rates.puts + rates.deletes + rates.updates,
        failures: sum(Object.keys(rates).filter(isFailure), name => rates[name]) };
    }
    Object.assign(this, { status, problem: null, heardAt: performance.now() });
  }

  lose(problem) { Object.assign(this, { status: null, rates: {}, faults: undefined, problem }); }

  viewOf(other) { return this.status?.peers.find(peer => peer.number === other.number); }

  // How the members that answer see this one.
  get views() { return cluster.answering.map(other => other.viewOf(this)).filter(Boolean); }

  // A node that the browser cannot reach may be well: its peers decide.
  get state() {
    if (this.status) return "alive";
    const states = this.views.map(view => view.state === "alive" && !view.connected ? "suspect" : view.state);
    return ["alive", "suspect", "dead"].find(state => states.includes(state)) || "unknown";
  }

  get isDown() { return this.state === "suspect" || this.state === "dead"; }

  // Writes that other nodes keep for this one.
  get hints() { return sum(cluster.hints, hint => hint.to === this && hint.count); }

  // Writes that it lacks. It cannot know of those on nodes that it does not hear.
  get lag() {
    const unheard = this.views.filter(view => !this.status || !view.connected || view.state !== "alive");
    return Math.max(this.status?.exchange.lacked_events || 0, ...unheard.map(view => view.exchange?.missingThere || 0));
  }

  cuts(other) { return !!this.faults?.rules.some(rule => rule.cut && (rule.to || rule.from) === other.name); }

  misses(other) {
    const view = this.viewOf(other);
    return !!view && !other.isDown && (!view.connected || view.state === "dead");
  }
}

const isCut = (a, b) => a.cuts(b) || b.cuts(a);
const isBroken = (a, b) => isCut(a, b) || a.misses(b) || b.misses(a);

// The connected components, the largest last.
function sidesOf(members, areApart) {
  const left = new Set(members), sides = [];
  for (const first of left) {
    const side = new Set([first]);
    left.delete(first);
    for (const member of side) {
      for (const other of left) if (!areApart(member, other) && left.delete(other)) side.add(other);
    }
    sides.push(members.filter(member => side.has(member)));
  }
  return sides.sort((a, b) => a.length - b.length);
}

const cluster = {
  layout: null,
  members: [],

  get answering() { return this.members.filter(member => member.status); },
  named(name) { return this.members.find(member => member.name === name); },
  numbered(number) { return this.members.find(member => member.number === number); },

  // Whom to ask what every node knows.
  get origins() { return [...this.answering.map(member => member.origin), location.origin, ...this.members.map(originOf)]; },

  adopt(layout) {
    this.layout = layout;
    this.members = layout.members.map(place => Object.assign(this.numbered(place.number) || new Member(),
      { standing: undefined, arriving: 0 }, place));
  },

  get hints() {
    return this.answering.flatMap(from => from.status.hints.map(hint => ({ ...hint, from, to: this.named(hint.target) })))
      .filter(hint => hint.to && hint.count);
  },

  // The partitions of which no majority of the owners is up.
  get shortPartitions() {
    const down = new Set(this.members.filter(member => member.isDown).map(member => member.number));
    return this.layout.owners.flatMap((owners, partition) =>
      2 * owners.filter(owner => !down.has(owner)).length > owners.length ? [] : [partition]);
  },
};
