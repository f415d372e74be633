// Who has a replica of which partition in a later layout: balanced and spread over zones as `ReplicaNetwork` demands, and
// with the fewest replicas that are new where they are.
//
// The primal-dual method for flows of least cost (Ford and Fulkerson, 1962; Ahuja, Magnanti and Orlin, "Network Flows",
// 1993, section 9.8), begun with the present table: it costs nothing and breaks only balance. In turn, prices make the
// cheapest ways free from where there is too much to where something is missing, and as much as can be is sent on free ways,
// until all bounds hold. Moves cost 1, so that there are few turns, however many replicas move.

import CoteriePrimitives

struct FewestMoves {
    private var flow: ReplicaFlow
    /// For each node. An arc costs its cost, plus the price of its tail, less that of its head: never less than nothing.
    private(set) var prices: [Int]
    /// For each node the arc from which on the search for free ways goes on; and whether it is on the way, or leads nowhere.
    private var nextArc: [Int] = []
    private var isVisited: [Bool] = []

    init(_ network: ReplicaNetwork) {
        flow = ReplicaFlow(network)
        prices = Array(repeating: 0, count: network.nodeCount)
    }

    /// Every partition's members, ascending. A few passes over all partitions × members.
    mutating func solve() -> [[Int]] {
        while true {
            let sources = prices.indices.filter { flow.excess[$0] > 0 }
            if sources.isEmpty { break }
            adaptPrices(from: sources)
            while sendFreely(from: sources) {}
        }
        let problem = flow.network.problem
        return (0 ..< problem.partitions).map { partition in
            (0 ..< problem.memberCount).filter { flow.has[partition * problem.memberCount + $0] }
        }
    }

    /// Makes the cheapest ways free: a node's price rises with its distance from the sources, up to that of the nearest node
    /// that lacks something. Dijkstra's search, with a list for each of the few distances there are (Dial, 1969).
    private mutating func adaptPrices(from sources: [Int]) {
        var distances = Array(repeating: Int.max, count: prices.count)
        var waiting = [sources]
        var settled: [Int] = []
        for source in sources { distances[source] = 0 }
        var nearest = 0
        search: while true {
            precondition(nearest < waiting.count, "no balanced table: nothing leads from \(sources.count) nodes")
            while let node = waiting[nearest].popLast() {
                guard distances[node] == nearest else { continue }
                if flow.excess[node] < 0 { break search }
                settled.append(node)
                flow.forEachArc(from: node, startingAt: 0) { _, head, cost in
                    let distance = nearest + cost + prices[node] - prices[head]
                    guard distance < distances[head] else { return true }
                    distances[head] = distance
                    while waiting.count <= distance { waiting.append([]) }
                    waiting[distance].append(head)
                    return true
                }
            }
            nearest += 1
        }
        for node in settled { prices[node] += distances[node] - nearest }
    }

    /// Sends what can be sent on free ways in one pass; false where nothing can.
    private mutating func sendFreely(from sources: [Int]) -> Bool {
        nextArc = Array(repeating: 0, count: prices.count)
        isVisited = Array(repeating: false, count: prices.count)
        var hasSent = false
        for source in sources {
            while flow.excess[source] > 0, let path = findFreePath(from: source) {
                flow.send(along: path)
                for node in path { isVisited[node] = false }
                hasSent = true
            }
        }
        return hasSent
    }

    /// A search in depth. A node that leads nowhere is not looked at again in this pass, nor is an arc that was passed over.
    private mutating func findFreePath(from source: Int) -> [Int]? {
        var path = [source]
        isVisited[source] = true
        while let node = path.last {
            if flow.excess[node] < 0 { return path }
            var next: Int?
            flow.forEachArc(from: node, startingAt: nextArc[node]) { arc, head, cost in
                guard !isVisited[head], cost + prices[node] == prices[head] else { return true }
                nextArc[node] = arc
                next = head
                return false
            }
            if let next {
                isVisited[next] = true
                path.append(next)
            } else {
                path.removeLast()
            }
        }
        return nil
    }
}
