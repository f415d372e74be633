// How the dashboard and the cart's page follow a change feed. `EventSource` can send neither a login nor a cursor.

"use strict";

// Calls `handlers.changes(list)` for each batch, and `handlers.live(isLive)` when the feed begins or ceases to deliver. What has
// changed before `live(true)` is not reported. Returns a function that stops it. Connecting switches a bucket's feed on, so
// `handlers.mayConnect()`, if given, is asked before each attempt.
function followChanges(url, headers, handlers) {
  const stop = new AbortController();
  let isLive = false;
  const setLive = now => { if (now !== isLive && !stop.signal.aborted) handlers.live(isLive = now); };
  async function read() {
    if (handlers.mayConnect && !await handlers.mayConnect()) return;
    const answer = await fetch(url, { headers, signal: stop.signal, cache: "no-store" });
    if ([400, 401, 403, 404, 409].includes(answer.status)) stop.abort();
    if (!answer.ok) return;
    const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
    let text = "", changes = [];
    for (let piece; !(piece = await reader.read()).done;) {
      const events = (text + piece.value).split("\n\n");
      text = events.pop();
      for (const event of events) {
        const [, name, data] = /^event: (\w+)\ndata: ([^\n]*)/.exec(event) || [];
        if (name === "change") changes.push(JSON.parse(data));
        if (name === "cursor" && changes.length) handlers.changes(changes.splice(0));
        if (name && name !== "change") setLive(name === "cursor");
      }
    }
  }
  (async () => {
    while (!stop.signal.aborted) {
      await read().catch(() => {});
      setLive(false);
      await new Promise(done => setTimeout(done, 1000));
    }
  })();
  return () => stop.abort();
}
