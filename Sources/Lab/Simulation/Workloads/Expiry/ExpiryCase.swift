// One key's short story about its TTL, and what the key must be in the end.
//
// The steps follow each other in real time, through nodes drawn at random and under the run's faults. A story in which a step fails, or is
// acknowledged too close to the deadline, proves nothing and is not judged.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

struct ExpiryCase {
    enum Story: CaseIterable {
        /// Two clients remove the last two elements at once, then a third adds one: the new key has no TTL.
        case emptied
        /// `DEL` beside `EXPIRE`, then an addition: likewise.
        case deleted
        /// One owner takes an addition shortly before the deadline: nothing is left.
        case expired
        /// The same, and after the deadline the key is made anew: it has the last element alone, and no TTL.
        case recreated
        /// The same addition beside an extension: everything stays.
        case extended
        /// Additions to a key whose deadline is far: everything stays.
        case lasting
    }

    /// How elements are kept: in a family, or as letters that are appended to a string.
    enum Shape: CaseIterable { case number, text, hash, set, sortedSet, sketch }

    /// Operations that begin together.
    struct Step {
        var operations: [(operation: RedisOperation, needsMajority: Bool)]
        var notBefore = WallTime.immediately
        var acknowledgedBy: WallTime?
        /// Whether the minter must have seen the earlier steps.
        var followsEarlier = true
    }

    let story: Story
    let shape: Shape
    var steps: ArraySlice<Step> = []
    /// Answers that the first of `steps` still waits for.
    var pending = 0
    /// Of all acknowledged steps.
    var context = VersionVector()
    var isVoid = false
    /// The near deadline.
    let deadline: WallTime

    var isOver: Bool { pending == 0 && (isVoid || steps.isEmpty) }

    /// Beyond the end of any run, and within the error of a wrong clock.
    private static let far = WallTime(milliseconds: ProcessClock.epoch + 3_600_000)
    /// Far more than right clocks differ.
    static let margin: Int64 = 400

    init(start: WallTime, _ draws: inout SeededGenerator) {
        story = Story.allCases[draws.below(Story.allCases.count)]
        let shapes: [Shape] =
            switch story {
            case .emptied: [.hash, .set, .sortedSet]
            // An owner that has missed a `DEL` appends to the old string.
            case .deleted: Shape.allCases.filter { $0 != .text }
            default: Shape.allCases
            }
        shape = shapes[draws.below(shapes.count)]
        // Keys are swept at whole seconds.
        deadline = WallTime(milliseconds: (start.milliseconds / 1_000 + 2) * 1_000 + 200)
        steps = ArraySlice([Step(operations: [(add(0), true)], notBefore: start)] + laterSteps)
    }

    private var laterSteps: [Step] {
        func at(_ offset: Int64) -> WallTime { WallTime(milliseconds: deadline.milliseconds + offset) }
        func together(_ operations: RedisOperation...) -> Step { Step(operations: operations.map { ($0, true) }) }
        let lastingTTL = RedisOperation.setLifetime(Self.far)
        let create = Step(operations: [(add(2), true)], followsEarlier: false)
        let expire = Step(operations: [(.setLifetime(deadline), true)], acknowledgedBy: at(-Self.margin))
        var late = Step(operations: [(add(1), false)], notBefore: at(-Self.margin - 200))
        late.acknowledgedBy = at(-Self.margin)
        switch story {
        case .emptied: return [together(add(1)), together(lastingTTL), together(take(0), take(1)), create]
        case .deleted: return [together(.remove, lastingTTL), create]
        case .expired: return [expire, late]
        case .recreated: return [expire, late, Step(operations: [(add(2), true)], notBefore: at(Self.margin))]
        case .extended:
            late.operations.append((lastingTTL, true))
            return [expire, late]
        case .lasting: return [together(lastingTTL), Step(operations: [(add(1), true)], notBefore: at(0))]
        }
    }

    /// What is wrong with the key's final object; nil where nothing is.
    func fault(in object: CausalObject, at now: WallTime) -> String? {
        guard let value = try? RedisUnion.value(of: RedisUnion.withoutExpiredAdditions(object, at: now)) else {
            return "it cannot be read: \(object)"
        }
        let content = value.content(at: now)
        let found = (0 ... 2).filter { holds($0, content) }
        let until = content == .nothing ? nil : value.until
        let expected: (elements: [Int], until: WallTime?) =
            switch story {
            case .emptied, .deleted, .recreated: ([2], nil)
            case .expired: ([], nil)
            case .extended, .lasting: ([0, 1], Self.far)
            }
        if found == expected.elements, until == expected.until { return nil }
        func text(_ until: WallTime?) -> String { until.map { "until \($0)" } ?? "without a TTL" }
        return "the \(story) \(shape) has the elements \(found) \(text(until)), "
            + "and must have \(expected.elements) \(text(expected.until)): \(object)"
    }

    // MARK: Elements

    private func name(_ element: Int) -> ByteBuffer { ByteBuffer(string: "\(element)") }

    private func sketch(of element: Int) -> DistinctSketch {
        var sketch = DistinctSketch()
        sketch.insert(name(element))
        return sketch
    }

    private func add(_ element: Int) -> RedisOperation {
        switch shape {
        case .number: .add(RedisNumber(Int64(1) << element), to: .string, isWhole: true)
        case .text: .append(name(element))
        case .hash: .fields([RedisPair(name(element), name(element))])
        case .set: .addMembers(ElementList(name(element)))
        case .sortedSet: .add(RedisNumber(1), to: .score(name(element)), isWhole: false)
        case .sketch: .count(sketch(of: element))
        }
    }

    private func take(_ element: Int) -> RedisOperation {
        .take(ElementList(name(element)), from: shape == .hash ? .hash : shape == .set ? .set : .sortedSet)
    }

    private func holds(_ element: Int, _ content: RedisValue.Content) -> Bool {
        switch content {
        case .nothing, .list: return false
        case .string(let text) where shape == .number: return (text.wholeNumber ?? 0) & (Int64(1) << element) != 0
        case .string(let text): return String(buffer: text).contains(Character("\(element)"))
        case .hash(let pairs): return pairs.contains { $0.name == name(element) }
        case .set(let members): return members.contains(name(element))
        case .sortedSet(let scores): return scores.contains { $0.member == name(element) }
        case .sketch(let all):
            var more = all
            more.merge(sketch(of: element))
            return more == all
        }
    }
}
