// The dashboard's switches, which partition and heal the network of a cluster that allows faults.

"use strict";

// The names of the members whose switch is on.
let switchedOn = new Set();
let isChangingFaults = false;
// Counts changes, so that a table that was asked for before one is not believed after it.
let faultChanges = 0;

// Asked without the login: the 404 of a node that allows no faults would fail the preflight, and look like no answer.
async function allowsFaults(member) {
  const answer = await send(await adminOriginOf(member.origin) + "/admin/faults", { method: "HEAD" });
  return answer.status !== 404;
}

async function refreshFaults(member) {
  if (member.faults === null || isChangingFaults) return;
  const before = faultChanges;
  try {
    const table = member.faults || await allowsFaults(member) ? await ask(member.origin, "/admin/faults") : null;
    if (before === faultChanges) member.faults = table;
  } catch {
    // The next status tells whether the node is gone.
  }
}

// The member's table with its links to `others` cut, and no other member's. Delays and losses stay.
function cutFrom(others, { seed, rules }) {
  const isOfClients = rule => (rule.to || rule.from) === "clients";
  const kept = rules.map(rule => isOfClients(rule) ? rule : { ...rule, cut: undefined });
  for (const { name } of others) {
    const rule = kept.find(rule => rule.to === name);
    if (rule) rule.cut = "break"; else kept.push({ to: name, cut: "break" });
  }
  return { seed, rules: kept.filter(rule => rule.cut || rule.delay || rule.loss || rule.bandwidth) };
}

// A node that is down is left out: it starts without faults, and the other end of a link suffices to cut it.
async function changeFaults(request) {
  isChangingFaults = true;
  faultChanges += 1;
  drawSwitches();
  const problems = await Promise.all(cluster.members.filter(member => member.faults).map(async member => {
    try {
      member.faults = await ask(member.origin, "/admin/faults", ...request(member));
    } catch (error) {
      return error.message;
    }
  }));
  isChangingFaults = false;
  show($("networkProblem"), [...new Set(problems.filter(Boolean))].join("; "));
  drawSwitches();
}

function partition(side) {
  switchedOn = new Set(side);
  const across = member => cluster.members.filter(other => switchedOn.has(other.name) !== switchedOn.has(member.name));
  return changeFaults(member => ["PUT", cutFrom(across(member), member.faults)]);
}

// The halves of the cart's page.
const split = () => partition(cluster.members.slice(0, cluster.members.length >> 1).map(member => member.name));
const flipSwitch = () => partition([...$("switches").querySelectorAll(":checked")].map(input => input.value));

function heal() {
  switchedOn = new Set();
  return changeFaults(() => ["DELETE"]);
}

// The command line and other pages cut links too. Where the switches do not explain the cuts, all but the largest side are on.
function followCuts(members) {
  const isExplained = members.every(a => members.every(b => isCut(a, b) === (switchedOn.has(a.name) !== switchedOn.has(b.name))));
  if (!isExplained) switchedOn = new Set(sidesOf(members, isCut).slice(0, -1).flat().map(member => member.name));
}

function drawSwitches() {
  const members = cluster.members.filter(member => member.faults);
  $("network").hidden = !members.length || cluster.members.length < 2;
  if (!isChangingFaults) followCuts(members);
  show($("switches"), cluster.members.map(member => html("label", {},
    html("input", { type: "checkbox", role: "switch", value: member.name }), badge(member))));
  for (const input of $("switches").querySelectorAll("input")) input.checked = switchedOn.has(input.value);
  const rules = members.flatMap(member => member.faults.rules), slowed = rules.filter(rule => !rule.cut).length;
  $("network").inert = isChangingFaults;
  $("heal").disabled = !rules.length;
  show($("networkNote"), "The nodes that you switch on hear each other, but not the rest. Clients still reach all.",
    slowed > 0 && ` Delay, loss or a bandwidth limit is set on ${counted(slowed, "link")}.`);
}
