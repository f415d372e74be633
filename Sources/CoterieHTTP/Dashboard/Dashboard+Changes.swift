// The dashboard's list of changes: the feed of the key that is looked up, and of the keys that begin like it.

extension Dashboard {
    static let changesScript = #"""
        let unfollowChanges = null;
        const mostChangesShown = 6;

        function changeRow({ key, deleted, siblings, value, error, at }) {
          const state = deleted ? "deleted" : error || (siblings ? siblings.map(each => JSON.stringify(each.value ?? "(binary)")).join(" | ")
            : JSON.stringify(value) ?? "changed");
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
          let rows = [];
          const draw = isLive => show($("changes"),
            html("p", { class: "quiet" }, isLive ? `Changes of keys that begin with “${named.get("key")}”:` : "The change feed waits for the cluster."),
            html("ul", {}, rows.map(changeRow)));
          unfollowChanges = followChanges(`${origin}/types/${part("type")}/buckets/${part("bucket")}/changes?prefix=${part("key")}`,
            authorization ? { Authorization: authorization } : {}, {
              live: draw,
              changes(changes) {
                const at = new Date().toLocaleTimeString();
                rows = [...changes.slice(-mostChangesShown).map(change => ({ ...change, at })), ...rows].slice(0, mostChangesShown);
                draw(true);
                once("key", refreshKey);
              },
            });
        }
        """#
}
