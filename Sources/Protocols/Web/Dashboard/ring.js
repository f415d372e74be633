// Draws the ring: a sector for each partition and a band for each slot, around the nodes and what flows between them.

"use strict";

const ring = { outer: 232, inner: 172, nodes: 108, hoveredMember: null, hoveredPartition: null, keyPartition: null };

// A turn of 0 is at the top, where the hash space begins.
const polar = (radius, turn) => [Math.sin(2 * Math.PI * turn), -Math.cos(2 * Math.PI * turn)].map(x => +(radius * x).toFixed(2));

// Two arcs an edge, because one cannot close the circle of a single partition.
function sector(partition, inner, outer, margin = 0) {
  const [from, middle, to] = [-margin, 0.5, 1 + margin].map(part => (partition + part) / cluster.layout.partitions);
  const arc = (radius, sweep, turn) => `A${radius},${radius} 0 0 ${sweep} ${polar(radius, turn)}`;
  return `M${polar(outer, from)}${arc(outer, 1, middle)}${arc(outer, 1, to)}L${polar(inner, to)}${arc(inner, 0, middle)}${arc(inner, 0, from)}Z`;
}

const placeOf = member =>
  polar(cluster.members.length > 1 ? ring.nodes + Math.min(30, 3 * Math.max(0, cluster.members.length - 6)) : 0,
    cluster.members.indexOf(member) / cluster.members.length);

// One path a member: 4,096 partitions would otherwise be 12,288 elements.
const slotPaths = new WeakMap();
function slotsOf(member) {
  const { layout } = cluster, band = (ring.outer - ring.inner + 2) / layout.replicas;
  if (!slotPaths.has(layout)) {
    const paths = {};
    layout.owners.forEach((owners, partition) => owners.forEach((owner, slot) => {
      paths[owner] = (paths[owner] || "") + sector(partition, ring.outer - (slot + 1) * band + 2, ring.outer - slot * band);
    }));
    slotPaths.set(layout, paths);
  }
  return slotPaths.get(layout)[member.number] || "";
}

function drawSlots() {
  show($("slots"), cluster.members.map(member => svg("path", {
    d: slotsOf(member), colour: colourOf(member), "data-name": member.name,
    class: ring.hoveredMember ? (ring.hoveredMember === member ? "" : "faded") : member.isDown ? "down" : "",
  })));
}

function drawMarks(short) {
  const rim = (partitions, offset) => partitions.map(each => sector(each, ring.outer + offset, ring.outer + offset + 6)).join("");
  const arriving = member => cluster.layout.successors.filter(move => move.to === member.number).map(move => move.partition);
  show($("marks"),
    cluster.members.filter(member => member.arriving).map(member =>
      svg("path", { class: "arriving", colour: colourOf(member), d: rim(arriving(member), 4) })),
    short.length > 0 && svg("path", { class: "short", d: rim(short, cluster.layout.moves ? 11 : 4) }));
}

// Among many nodes, sound links would hide the others.
function drawLinks() {
  const up = cluster.members.filter(member => !member.isDown);
  const links = up.flatMap((a, index) => up.slice(index + 1).map(b => ({ a, b, isBroken: isBroken(a, b) })));
  show($("links"), links.filter(link => link.isBroken || up.length <= 12).map(({ a, b, isBroken }) => {
    const [[x1, y1], [x2, y2]] = [placeOf(a), placeOf(b)];
    return svg("line", { x1, y1, x2, y2, class: isBroken ? "cut" : "" });
  }));
  return links.some(link => link.isBroken);
}

// Hints and moving slots, in the colour of the node that they go to. The bend keeps the two directions apart.
function drawFlows() {
  const flows = new Map();
  const add = (from, to, isHeld) => from && to && flows.set(from.number + ">" + to.number, { from, to, isHeld });
  for (const hint of cluster.hints) add(hint.from, hint.to, hint.to.isDown || isBroken(hint.from, hint.to));
  for (const move of cluster.layout.successors) {
    const [from, to] = [cluster.layout.owners[move.partition][move.slot], move.to].map(number => cluster.numbered(number));
    add(from, to, from.isDown || to.isDown || isBroken(from, to));
  }
  show($("flows"), [...flows].sort(([a], [b]) => a.localeCompare(b)).map(([, { from, to, isHeld }]) => {
    const [[x1, y1], [x2, y2]] = [placeOf(from), placeOf(to)];
    const bend = [(x1 + x2) / 2 + (y2 - y1) / 9, (y1 + y2) / 2 - (x2 - x1) / 9];
    return svg("path", { d: `M${x1},${y1}Q${bend} ${x2},${y2}`, colour: colourOf(to), class: isHeld ? "held" : "" });
  }));
}

function drawDiscs() {
  const radius = Math.min(27, 380 / cluster.members.length);
  show($("discs"), cluster.members.map(member => {
    const label = member.name.length > 9 ? "…" + member.name.slice(-8) : member.name;
    return svg("g", { transform: `translate(${placeOf(member)})`, colour: colourOf(member), "data-name": member.name,
      class: member.isDown ? "down" : "" },
      svg("title", {}, member.name), svg("circle", { r: radius }),
      svg("text", { "font-size": radius * Math.min(0.6, 2.9 / label.length) }, label));
  }));
}

// The partition under the mouse, or else that of the key, with a line to each owner.
function drawPointer() {
  const { partitions, replicas, owners } = cluster.layout, partition = ring.hoveredPartition ?? ring.keyPartition;
  const members = (owners[partition] || []).map(number => cluster.numbered(number));
  const turn = (partition + 0.5) / partitions, [cx, cy] = polar(ring.inner - 8, turn);
  show($("pointer"), members.length > 0 && [
    svg("path", { d: sector(partition, ring.inner - 1, ring.outer + 1, partitions / 2000) }),
    members.map(member => svg("path", { class: "owner", colour: colourOf(member),
      d: `M${cx},${cy}Q${polar(ring.inner / 2, turn)} ${placeOf(member)}` })),
    svg("circle", { cx, cy, r: 4 })]);
  const member = ring.hoveredMember;
  show($("ringCaption"),
    member ? [badge(member), ` owns ${member.slots} of ${counted(partitions * replicas, "slot")}`]
    : members.length ? [ring.hoveredPartition === null ? `The key is in partition ${partition}, on` : `Partition ${partition} is on`,
      members.map(badge)]
    : html("span", { class: "quiet" }, `A key hashes to one of ${counted(partitions, "partition")} around the ring. `
      + "Each band is one replica, in the colour of its owner."));
}

function drawRing() {
  const short = cluster.shortPartitions;
  drawSlots();
  drawMarks(short);
  const hasBrokenLinks = drawLinks();
  drawFlows();
  drawDiscs();
  drawPointer();
  const entry = (sign, tone, text) => html("li", {}, html("b", { class: tone, "aria-hidden": true }, sign), text);
  show($("legend"),
    cluster.members.some(member => member.isDown) && entry("▬", "", "grey: the owner is down"),
    short.length > 0 && entry("▬", "bad", "no majority"),
    hasBrokenLinks && entry("- - -", "bad", "cut link"),
    cluster.hints.length > 0 && entry("•••", "", "hints for a node"),
    !!cluster.layout.moves && entry("•••", "", "slots on their way; the rim shows the next owner"));
}

function followMouse(event) {
  if (!cluster.layout) return;
  const { x, y } = new DOMPoint(event.clientX, event.clientY).matrixTransform($("ring").getScreenCTM().inverse());
  const radius = Math.hypot(x, y), turn = (Math.atan2(x, -y) / (2 * Math.PI) + 1) % 1;
  const isOnRing = radius >= ring.inner && radius <= ring.outer + 16;
  const partition = isOnRing ? Math.floor(turn * cluster.layout.partitions) : null;
  const member = cluster.named(event.target.closest?.("#discs g, #nodes tr")?.dataset.name) || null;
  if (partition === ring.hoveredPartition && member === ring.hoveredMember) return;
  Object.assign(ring, { hoveredPartition: partition, hoveredMember: member });
  drawSlots();
  drawPointer();
}
