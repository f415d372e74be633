// The dashboard's look-up of a key. It asks each replica for its own copy, so looking repairs nothing.

"use strict";

// The query of the key that is shown; null: none.
let keyQuery = null;
const mostSiblingsShown = 8;
const clipped = text => text.length > 300 ? text.slice(0, 299) + "…" : text;
const eventID = ({ event }) => event.replica + "#" + event.counter;
const holdsValues = report => ["siblings", "lww"].includes(report.datatype);

function siblingBox(sibling) {
  const { event, says, written, isShown } = sibling;
  // A plain value ends in its content type.
  const [, value, contentType] = /^(".*["…]) \(([^"]*)\)$/s.exec(says) || [null, says];
  return html("div", { class: isShown ? "sibling" : "sibling superseded", title: printable([contentType, written].filter(Boolean).join(", ")) },
    html("code", {}, value), html("small", {}, `write ${event.counter} of ${event.by}`));
}

function copyOf(report) {
  if (report.failure) return html("p", { class: "bad" }, report.failure);
  if (!report.context.length) return html("p", { class: "quiet" }, "has no copy");
  const hidden = report.liveCount - mostSiblingsShown;
  return [
    !report.liveCount && html("p", { class: "quiet" }, "has a tombstone"),
    !holdsValues(report) && report.value !== undefined && html("p", {}, "= ", html("code", {}, clipped(JSON.stringify(report.value)))),
    report.live.slice(0, mostSiblingsShown).map(siblingBox),
    hidden > 0 && html("small", {}, `and ${whole(hidden)} more`),
    html("small", {}, "has seen " + report.context.map(({ event }) => `${event.by}:${event.counter}`).join(" ")),
  ];
}

const replicaBox = ({ place, report, problem }) =>
  html("div", { class: "replica", colour: colourOf(place), "data-name": place.name },
    html("span", { class: "quiet" }, "replica " + (place.slot + 1)), badge(place),
    report ? copyOf(report) : html("p", { class: problem.status ? "quiet" : "bad" }, problem.status ? problem.message : "does not answer"));

function comparison(replicas) {
  const reports = replicas.map(({ report }) => report).filter(report => report && !report.failure);
  if (!reports.length) return html("b", { class: "quiet" }, "No replica can be read.");
  if (reports.every(report => !report.context.length)) return html("b", {}, "No replica that answers has this key.");
  const states = new Set(reports.map(report => JSON.stringify([report.context.map(eventID), report.live.map(eventID)])));
  if (states.size > 1) return html("b", { class: "warn" }, "The replicas differ.");
  const [{ datatype, liveCount }] = reports;
  const content = !liveCount ? "the key is deleted" : datatype === "siblings" && liveCount > 1
    ? `${liveCount} siblings, written without having seen each other` : "one value";
  const tone = reports.length < replicas.length ? "warn" : "good";
  return [html("b", { class: tone }, reports.length > 1 ? `${reports.length} replicas agree` : "1 replica answers"), `: ${content}.`];
}

async function askReplica(place, query) {
  const member = cluster.numbered(place.number);
  try {
    if (member?.problem && !member.problem.status) throw member.problem;
    const report = await ask(member?.origin || originOf(place), "/admin/explain?" + query);
    // A load balancer may have chosen another node.
    if (report.node !== place.name) throw new Error("another node answered");
    return { place, report };
  } catch (problem) {
    return { place, problem };
  }
}

async function refreshKey() {
  const query = keyQuery;
  if (!query) return;
  let partition = null, found;
  try {
    const lookup = await askAny(cluster.origins, "/admin/ring?" + query);
    const replicas = await Promise.all(lookup.primaries.map(place => askReplica(place, query)));
    partition = lookup.partition;
    found = [html("p", { id: "comparison" }, comparison(replicas)), html("div", { class: "replicas" }, replicas.map(replicaBox)),
      html("p", { class: "quiet fallbacks" }, "Hash ", html("code", {}, lookup.hash), `, partition ${partition}.`,
        lookup.fallbacks.length > 0 && [" Fallbacks, in order:", lookup.fallbacks.slice(0, 6).map(badge)])];
  } catch (error) {
    found = html("p", { class: "bad" }, error.message);
  }
  if (query !== keyQuery) return;
  ring.keyPartition = partition;
  show($("found"), found);
  drawPointer();
}

// The key is in the URL's fragment, so that a look-up can be passed on as a link.
function followFragment() {
  const named = new URLSearchParams(location.hash.slice(1));
  keyQuery = named.has("key") ? location.hash.slice(1) : null;
  ring.keyPartition = null;
  show($("found"));
  for (const field of ["type", "bucket", "key"]) if (named.has(field)) $(field).value = named.get(field);
  followKeyChanges();
  return refreshKey();
}

function lookUp(event) {
  event.preventDefault();
  location.hash = ["type", "bucket", "key"].map(field => field + "=" + encodeURIComponent($(field).value)).join("&");
}

function drawBucketTypes() {
  const chosen = $("type").value || "default";
  show($("type"), cluster.layout.bucketTypes.map(({ name }) => html("option", { value: name }, name)));
  if ($("type").value !== chosen) $("type").value = chosen;
}
