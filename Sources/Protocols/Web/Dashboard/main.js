// The dashboard's login and its polling. Each member is asked on its own, so one that hangs delays no other.

"use strict";

// Counts logins and logouts: an answer to a request of an earlier one is dropped.
let session = 0;
let isWatching = false;
const busy = new Set();

// Runs `work` unless the last of that name is still under way.
function once(name, work) {
  if (busy.has(name)) return;
  busy.add(name);
  work().finally(() => busy.delete(name));
}

function notify(...content) {
  show($("notice"), content);
  $("notice").hidden = !content.length;
}

function draw() {
  $("main").classList.toggle("stale", cluster.members.every(member => member.problem));
  drawOverview();
  drawEvents();
  drawRing();
  drawNodes();
  drawBucketTypes();
  drawSwitches();
}

const askLayout = origins => askAny(origins, "/admin/layout?owners=true");

// A cluster that was gone may have been made anew, with the same name and epoch.
let wasGone = false;

async function refreshLayout() {
  const newest = cluster.answering.sort((a, b) => b.status.epoch - a.status.epoch)[0];
  wasGone ||= !newest;
  if (!newest || (newest.status.epoch === cluster.layout.epoch && !wasGone)) return;
  const layout = await askLayout([newest.origin]).catch(() => null);
  if (!layout) return;
  wasGone = false;
  cluster.adopt(layout);
}

// Behind a proxy or a tunnel, the page's own origin may be the only way to a node. It is whichever node answers there.
async function refreshHome() {
  const started = session, status = await ask(location.origin, "/admin/status").catch(() => null);
  const member = status?.cluster === cluster.layout.cluster && cluster.numbered(status.number);
  if (started !== session || !member || originOf(member) === location.origin) return;
  if (member.status && member.origin !== location.origin) return;
  member.origin = location.origin;
  member.take(status);
  await refreshFaults(member);
}

async function refreshMember(member) {
  const started = session, origin = originOf(member);
  try {
    const status = await ask(origin, "/admin/status");
    if (started !== session) return;
    // Loopback addresses of a remote cluster lead to the browser's own machine.
    if (status.cluster !== cluster.layout.cluster || status.number !== member.number) throw new Error("another node is at " + origin);
    member.origin = origin;
    member.take(status);
    await refreshFaults(member);
  } catch (problem) {
    const isHeardAtHome = member.origin !== origin && performance.now() - member.heardAt < 3 * interval();
    if (started === session && !isHeardAtHome) member.lose(problem);
  }
}

// At most twenty requests a second, however large the cluster.
const interval = () => Math.max(1000, 50 * cluster.members.length);

async function poll() {
  const refusal = !cluster.answering.length && cluster.members.find(({ problem }) => [401, 403].includes(problem?.status));
  if (refusal) return askForLogin(refusal.problem.message);
  for (const member of cluster.members) once(member, () => refreshMember(member));
  if (cluster.members.some(member => member.origin !== originOf(member) || member.problem)) once("home", refreshHome);
  await pause(interval() / 4);
  if (!isWatching) return;
  once("layout", refreshLayout);
  once("key", refreshKey);
  recordHistory();
  draw();
}

function askForLogin(problem) {
  session += 1;
  [authorization, isWatching, keyQuery] = [null, false, null];
  followKeyChanges();
  for (const member of cluster.members) member.lose(null);
  for (const id of ["found", "verdict"]) show($(id));
  show($("loginProblem"), problem);
  $("main").hidden = $("logOut").hidden = true;
  $("login").hidden = false;
  $("user").focus();
}

// Asks one node first, so that a wrong password counts as one failed login, not one at each member.
async function enter() {
  await askAny(cluster.origins, "/admin/status");
  cluster.adopt(await askLayout(cluster.origins));
  session += 1;
  isWatching = true;
  notify();
  $("login").hidden = true;
  $("main").hidden = false;
  $("logOut").hidden = !authorization;
  draw();
  followFragment();
}

function logIn(event) {
  event.preventDefault();
  once("login", async () => {
    authorization = basic($("user").value, $("password").value);
    $("password").value = "";
    await enter().catch(error => askForLogin(error.message));
  });
}

// Returns whether to try again.
function explainFailure(error) {
  if (error.status === 401) {
    notify();
    askForLogin();
  } else if (error.code === "tls_required") {
    const href = location.href.replace(/^http:/, "https:");
    notify("This cluster takes logins over TLS only. Open ", html("a", { href }, href));
  } else {
    notify(`The cluster cannot be shown yet: ${error.message}. Trying again.`);
    return true;
  }
  return false;
}

async function run() {
  $("login").onsubmit = logIn;
  $("logOut").onclick = () => askForLogin();
  $("lookup").onsubmit = lookUp;
  $("switches").onchange = flipSwitch;
  $("split").onclick = split;
  $("heal").onclick = heal;
  $("main").onpointermove = $("main").onpointerleave = followMouse;
  window.onhashchange = () => isWatching && followFragment();
  while (await enter().then(() => false, explainFailure)) await pause(2000);
  while (true) {
    const next = pause(interval());
    if (isWatching && !document.hidden) await poll().catch(reportError);
    await next;
  }
}
run();
