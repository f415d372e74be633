// Whether a replica serves.
//
// A store that is marked "serving" serves at once. An empty store cannot tell whether it is new or was lost, so it asks the other
// members (`Introductions`). If none of them knew its member, the store is new and serves. Otherwise the replica first fetches the
// content of all other owners of each of its groups (Rules, section 4, rule 11).

/// Whether this replica serves.
public enum Service: Equatable, Sendable, CustomStringConvertible {
    /// The start nonce is not durable yet. Can transition to: `serving`, `introducing`, `rebuilding`.
    case starting
    /// The store has never served. Can transition to: `serving`, `rebuilding`.
    case introducing
    /// The store's content is lost or in doubt. Can transition to: `serving`.
    case rebuilding
    case serving

    /// The state's name, as `/admin/status` shows it.
    public var description: String {
        switch self {
        case .starting: "starting"
        case .introducing: "introducing"
        case .rebuilding: "refilling"
        case .serving: "serving"
        }
    }
}
