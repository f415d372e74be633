// The dashboard's table of nodes, and what they say is wrong or waiting.

"use strict";

function stateCell(member) {
  const { status, state } = member;
  if (status) {
    const trouble = status.disk ? "disk " + status.disk : status.service !== "serving" && status.service;
    return [html("b", { class: trouble || member.standing ? "warn" : "good" }, trouble || member.standing || "serving"),
      html("small", {}, "up " + duration(status.uptimeMilliseconds))];
  }
  const since = Math.min(...member.views.filter(view => view.state === state).map(view => view.sinceMilliseconds));
  return [html("b", { class: { dead: "bad", suspect: "warn" }[state] || "quiet" }, state),
    html("small", {}, member.standing || (state === "alive" ? "say its peers" : isFinite(since) && "for " + duration(since)))];
}

const nothing = () => html("span", { class: "quiet" }, "–");

function latencyCell(member, kinds) {
  const busiest = kinds.map(kind => member.status?.latencies[kind]).filter(Boolean).sort((a, b) => b.count - a.count)[0];
  return busiest ? [latency(busiest.p50), html("small", {}, "p99 " + latency(busiest.p99))] : nothing();
}

const rateCell = ({ rates }) => rates.reads === undefined ? nothing()
  : [whole(rates.reads + rates.writes), rates.failures > 0 && html("small", { class: "bad" }, whole(Math.ceil(rates.failures)) + " fail")];
const backlogCell = count => html(count ? "b" : "span", { class: count ? "warn" : "quiet" }, whole(count));

const columns = [
  { title: "Node", cell: member => [badge(member), html("small", {}, member.http)] },
  { title: "State", cell: stateCell },
  { title: "Slots", cell: member => [member.slots, member.arriving > 0 && html("small", {}, "+" + member.arriving)] },
  { title: "Keys", cell: ({ status }) => status ? [whole(status.storage.keys), html("small", {}, size(status.storage.live_bytes))] : nothing() },
  { title: "Req/s", cell: rateCell },
  { title: "Read", unit: "ms", cell: member => latencyCell(member, ["get"]) },
  { title: "Write", unit: "ms", cell: member => latencyCell(member, ["put", "update", "delete"]) },
  { title: "Hints", unit: "for it", cell: member => backlogCell(member.hints) },
  { title: "Lag", unit: "writes", cell: member => backlogCell(member.lag) },
];

function notesOf(member) {
  const { status, problem } = member;
  if (!status) return problem && (problem.status || member.state === "alive") ? ["this browser gets no status: " + problem.message] : [];
  const days = status.certificate && Math.floor(status.certificate.secondsLeft / 86400), ahead = status.clockAheadMilliseconds;
  return [
    days < 30 && (days < 0 ? "its certificate has expired" : "its certificate expires in " + counted(days, "day")),
    ahead && `its clock is ${duration(Math.abs(ahead))} ${ahead > 0 ? "ahead" : "behind"}`,
    // What waits for an absent node needs no explanation.
    ...status.waiting.filter(({ peer }) => !cluster.named(peer) || !(cluster.named(peer).isDown || isBroken(member, cluster.named(peer))))
      .filter(({ milliseconds }) => milliseconds >= 10_000)
      .map(({ what, why, milliseconds }) => `has waited ${duration(milliseconds)} for ${what}: ${why}`),
  ].filter(Boolean);
}

function drawNodes() {
  show($("nodeTitles"), columns.map(({ title, unit }) => html("th", { scope: "col" }, title, unit && html("small", {}, unit))));
  show($("nodes"), cluster.members.map(member => html("tr", { "data-name": member.name, "data-state": member.state },
    columns.map(({ title, unit, cell }) => html("td", { "data-title": title, "data-unit": unit || "" }, cell(member))))));
  const notes = cluster.members.flatMap(member => notesOf(member).map(note => html("li", {}, badge(member), ": " + note)));
  show($("notes"), notes.slice(0, 6),
    notes.length > 6 && html("li", {}, `and ${notes.length - 6} more, which `, html("code", {}, "coterie cluster status"), " lists"));
}
