// How far a backup, a check or a restore is, and how fast it may go.

import Synchronization

/// Shared by the tasks of one command.
package final class BackupProgress: Sendable {
    package struct State: Sendable {
        package var step = "connecting"
        package var keys = 0
        package var bytes = 0
        /// Of the groups, those that are done; 0 of 0 in a step that does not go by groups.
        package var groups = (done: 0, of: 0)
    }

    private let current = Mutex(State())

    package init() {}

    package var state: State { current.withLock { $0 } }

    func begin(_ step: String, groups: Int = 0) { current.withLock { $0 = State(step: step, groups: (0, groups)) } }

    func add(keys: Int = 0, bytes: Int = 0, groups: Int = 0) {
        current.withLock {
            $0.keys += keys
            $0.bytes += bytes
            $0.groups.done += groups
        }
    }

    /// Runs `body` for each of the groups, four at a time: one's wait for the network is another's turn to compute.
    func forEach<Group: Sendable, Result: Sendable>(
        of groups: [Group], _ step: String, _ body: @escaping @Sendable (Group) async throws -> Result,
        take: (Result) -> Void = { _ in }
    ) async throws {
        begin(step, groups: groups.count)
        try await withThrowingTaskGroup(of: Result.self) { tasks in
            var waiting = groups[...]
            func startNext() { if let group = waiting.popFirst() { tasks.addTask { try await body(group) } } }
            for _ in 0 ..< 4 { startNext() }
            while let result = try await tasks.next() {
                take(result)
                add(groups: 1)
                try Task.checkCancellation()
                startNext()
            }
        }
    }
}

/// Holds several tasks to one rate.
final class Throttle: Sendable {
    private let bytesPerSecond: Int
    private let paidUntil = Mutex(ContinuousClock.now)

    init(bytesPerSecond: Int) { self.bytesPerSecond = bytesPerSecond }

    /// Returns when so many more bytes keep to the rate. At most a second that was not used is made up for.
    func spend(_ bytes: Int) async throws {
        let until = paidUntil.withLock {
            $0 = max($0, .now - .seconds(1)) + .seconds(Double(bytes) / Double(bytesPerSecond))
            return $0
        }
        try await Task.sleep(until: until)
    }
}
