// The dashboard's summary of the cluster: a verdict and four figures with their history, and a rebalance's progress.

"use strict";

const names = members => members.map(member => member.name).join(", ");
const rateOf = name => sum(cluster.members, member => member.rates[name]);

// The worst that holds, as a tone and a sentence.
function verdict() {
  const { members, answering, layout, shortPartitions } = cluster;
  if (!answering.length) return members.every(member => member.problem) ? ["bad", "No node answers"] : ["quiet", "Connecting"];
  const down = members.filter(member => member.isDown);
  const are = some => `${some.length > 4 ? some.length + " nodes" : names(some)} ${some.length > 1 ? "are" : "is"}`;
  const sides = sidesOf(answering, isBroken), unwell = answering.filter(({ status }) => status.disk || status.service !== "serving");
  if (shortPartitions.length) {
    return ["bad", `${are(down)} down: no majority for ${counted(shortPartitions.length, "partition")}`];
  }
  if (sides.length > 1) return ["bad", "Partitioned: " + sides.map(names).join(" | ")];
  if (down.length) return ["warn", `${are(down)} down; every partition has a majority`];
  if (unwell.length) return ["warn", `${are(unwell)} not fully serving`];
  if (layout.moves) return ["accent", "Rebalancing"];
  if (cluster.hints.length) return ["accent", "Delivering hints"];
  return ["good", members.length > 1 ? `All ${members.length} nodes are up` : "The node is up"];
}

function commonestFailure() {
  const counters = new Set(cluster.members.flatMap(member => Object.keys(member.rates)).filter(isFailure));
  return [...counters].filter(rateOf).sort((a, b) => rateOf(b) - rateOf(a))[0]?.slice("failed_".length);
}

// The verdicts since the page was opened, the newest first: much is over before one has looked.
let events = [];
function drawEvents() {
  const [tone, text] = verdict();
  if (tone !== "quiet" && text !== events[0]?.text) events = [{ tone, text, at: new Date() }, ...events.slice(0, 49)];
  show($("events"), events.map(({ tone, text, at }) =>
    html("li", {}, html("time", { class: "quiet" }, at.toTimeString().slice(0, 8)), html("span", { class: tone }, text))));
}

const historyMilliseconds = 60_000;
const tiles = [
  { id: "requests", title: "Requests/s", tone: "accent", value: () => rateOf("reads") + rateOf("writes"),
    detail: () => `${whole(rateOf("reads"))} reads, ${whole(rateOf("writes"))} writes` },
  { id: "failures", title: "Failures/s", tone: "bad", value: () => rateOf("failures"),
    detail: () => commonestFailure() || "no request fails" },
  { id: "hints", title: "Hints", tone: "warn", value: () => sum(cluster.hints, hint => hint.count),
    detail: () => rateOf("hints_delivered") ? `delivering ${whole(rateOf("hints_delivered"))}/s` : "kept by fallbacks" },
  { id: "lag", title: "Replication lag", tone: "warn", value: () => sum(cluster.members, member => member.lag),
    detail: () => "writes that owners lack" },
].map(tile => ({ ...tile, history: [] }));

function recordHistory() {
  const now = performance.now();
  for (const tile of tiles) {
    tile.history = [...tile.history.filter(({ at }) => now - at <= historyMilliseconds), { at: now, value: tile.value() }];
  }
}

// The last minute, from zero to its largest value.
function chart({ history, tone }) {
  const most = Math.max(...history.map(({ value }) => value), 0), end = history.at(-1)?.at;
  const points = history.map(({ at, value }) => [100 - 100 * (end - at) / historyMilliseconds, 29 - 27 * value / (most || 1)]);
  return svg("svg", { class: "chart " + tone, viewBox: "0 0 100 30", preserveAspectRatio: "none", "aria-hidden": true },
    most > 0 && [svg("title", {}, `At most ${whole(most)} in the last minute`),
      svg("polygon", { points: `${points[0][0]},30 ${points.join(" ")} 100,30` }), svg("polyline", { points: points.join(" ") })]);
}

function drawRebalance() {
  const transitions = cluster.answering.map(member => member.status.transition).filter(Boolean);
  $("rebalance").hidden = !cluster.layout.moves && !transitions.length;
  // Each node counts from when it first saw slots move, so a restarted one knows of fewer.
  const progress = transitions.map(each => each.cluster).sort((a, b) => b.slots - a.slots)[0]
    || { slots: cluster.layout.moves || 0, left: cluster.layout.moves || 0 };
  const done = progress.slots - progress.left, rate = sum(transitions, each => each.bytesPerSecond);
  const parts = [`${whole(done)} of ${counted(progress.slots, "slot")} moved`, rate > 0 && size(rate) + "/s",
    progress.millisecondsLeft >= 1000 && `about ${duration(progress.millisecondsLeft)} left`];
  const arrivals = cluster.answering.filter(({ status }) => status.transition?.arriving.left).map(member => {
    const { arriving, bytes, takeovers } = member.status.transition;
    const obstacle = takeovers.every(each => each.waitsFor) && takeovers[0]?.waitsFor;
    return html("li", {}, badge(member), ` has received ${size(bytes)}, with ${counted(arriving.left, "slot")} to come`,
      obstacle && html("span", { class: "quiet" }, "; waiting: " + obstacle));
  });
  show($("rebalance"), html("h2", {}, "Rebalance", html("span", { class: "quiet" }, parts.filter(Boolean).join(" · "))),
    html("progress", { max: progress.slots || 1, value: done, "aria-label": "Slots moved" }), html("ul", {}, arrivals));
}

function drawOverview() {
  const { layout } = cluster, [tone, text] = verdict();
  document.title = printable(`${layout.cluster}: ${text}`);
  show($("clusterName"), layout.cluster);
  show($("facts"), `${counted(layout.partitions, "partition")} · ${counted(layout.replicas, "replica")} · epoch ${layout.epoch}`);
  show($("verdict"), html("b", { class: tone }, text));
  show($("tiles"), tiles.map(tile => html("div", { class: "card tile", id: tile.id }, html("h2", {}, tile.title),
    html("b", {}, cluster.answering.length ? whole(Math.ceil(tile.value())) : "–"), html("small", {}, tile.detail()), chart(tile))));
  drawRebalance();
}
