// CLUSTER.

extension Command {
    static let cluster: [Command] = []
}
