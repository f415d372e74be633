// Checks the answers of INCR on one key while they arrive. Its memory does not grow with the length of a run.

/// What must hold of a counter that only INCR writes: no number twice, none that is lower than one answered before the call, and
/// none that is higher than the number of calls.
struct NumberAudit: Sendable {
    private(set) var calls = 0
    private(set) var answers = 0
    /// The first few.
    private(set) var violations: [String] = []
    private var highest: Int64 = 0
    /// For each open call, the highest number that had been answered when it began.
    private var floors: [Int: Int64] = [:]
    /// The answers above the lowest floor. An open call that gets a lower one fails by its floor.
    private var recent: Set<Int64> = []

    /// Returns the call's number. Call this before the command is sent.
    mutating func begin() -> Int {
        calls += 1
        floors[calls] = highest
        return calls
    }

    /// - Parameter number: nil if the call failed.
    mutating func end(_ call: Int, with number: Int64?) {
        guard let floor = floors.removeValue(forKey: call), let number else { return }
        answers += 1
        if !recent.insert(number).inserted {
            report("INCR answered \(number) twice")
        } else if number <= floor {
            report("INCR answered \(number), although \(floor) had been answered before it was sent")
        } else if number > calls {
            report("INCR answered \(number) after only \(calls) calls")
        }
        highest = max(highest, number)
        if answers.isMultiple(of: 1_024) {
            let lowest = floors.values.min() ?? highest
            recent = recent.filter { $0 > lowest }
        }
    }

    private mutating func report(_ text: String) { if violations.count < 3 { violations.append(text) } }
}
