// The dashboard's list of changes: the feed of the key that is looked up, and of the keys that begin like it.

"use strict";

let unfollowChanges = null;
const mostChangesShown = 6;

function changeRow({ key, deleted, siblings, value, redisType, error, at }) {
  const state = deleted ? "deleted" : error || (siblings ? siblings.map(each => JSON.stringify(each.value ?? "(binary)")).join(" | ")
    : JSON.stringify(value) ?? `a large ${redisType}`);
  return html("li", {}, html("small", {}, at), " ", html("b", {}, key.base64 ?? key), " ", html("code", {}, clipped(state)));
}

// Follows what `keyQuery` names now.
function followKeyChanges() {
  unfollowChanges?.();
  unfollowChanges = null;
  show($("changes"));
  if (!keyQuery) return;
  const named = new URLSearchParams(keyQuery), part = name => encodeURIComponent(named.get(name) || "default");
  const origin = cluster.answering[0]?.origin || location.origin;
  const bucket = `${origin}/types/${part("type")}/buckets/${part("bucket")}`;
  const headers = authorization ? { Authorization: authorization } : {};
  let rows = [], isWanted = false;
  const draw = isLive => show($("changes"),
    html("p", { class: "quiet" }, isLive ? `Changes of keys that begin with “${named.get("key")}”:` : "The change feed waits for the cluster."),
    html("ul", {}, rows.map(changeRow)));
  $("changes").onclick = event => { if (event.target.id === "switchFeedOn") isWanted = event.target.disabled = true; };

  // Looking must not change the bucket, so a feed that is not on yet takes a click.
  async function mayConnect() {
    const answer = await send(bucket + "/props", { headers });
    if (following !== unfollowChanges) return false;
    if (answer.status >= 400 && answer.status < 500) following();
    if (!answer.ok) return false;
    const { feed } = (await answer.json()).props;
    if (following !== unfollowChanges) return false;
    if (feed ? feed !== "off" : isWanted) {
      isWanted = false;
      return true;
    }
    show($("changes"), html("p", { class: "quiet" }, "This bucket's change feed is off. ",
      !feed && html("button", { id: "switchFeedOn", title: "The bucket then keeps its tombstones for an hour." }, "Switch it on")));
    return false;
  }

  const following = unfollowChanges = followChanges(`${bucket}/changes?prefix=${part("key")}`,
    headers, {
      mayConnect,
      live: draw,
      changes(changes) {
        const at = new Date().toLocaleTimeString();
        rows = [...changes.slice(-mostChangesShown).map(change => ({ ...change, at })), ...rows].slice(0, mostChangesShown);
        draw(true);
        once("key", refreshKey);
      },
    });
}
