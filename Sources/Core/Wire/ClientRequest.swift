// What any door asks of a node: the same request, whether it came over HTTP, the native protocol or from another node.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import NIOCore

/// One client request for one key.
///
/// A value that is one reference, since it is handed on a dozen times. To change a part of it allocates.
public struct ClientRequest: Hashable, Sendable {
    /// Constant, so that whoever looks at a part need not count its references.
    @usableFromInline final class Parts: Sendable {
        @usableFromInline let key: ObjectKey
        @usableFromInline let operation: Operation
        @usableFromInline let options: RequestOptions
        /// Nil if it is empty.
        @usableFromInline let trace: [NamedValue]?

        init(_ key: ObjectKey, _ operation: Operation, _ options: RequestOptions, _ trace: [NamedValue]) {
            self.key = key
            self.operation = operation
            self.options = options
            self.trace = trace.isEmpty ? nil : trace
        }
    }

    @usableFromInline let parts: Parts

    public init(
        key: ObjectKey, operation: Operation, options: RequestOptions = RequestOptions(), trace: [NamedValue] = []
    ) {
        parts = Parts(key, operation, options, trace)
    }

    @inlinable public var key: ObjectKey {
        get { parts.key }
        set { self = Self(key: newValue, operation: operation, options: options, trace: trace) }
    }
    @inlinable public var operation: Operation {
        get { parts.operation }
        set { self = Self(key: key, operation: newValue, options: options, trace: trace) }
    }
    @inlinable public var options: RequestOptions {
        get { parts.options }
        set { self = Self(key: key, operation: operation, options: newValue, trace: trace) }
    }
    /// What the client's tracer says of the request, for that of the node; empty where nobody traces.
    @inlinable public var trace: [NamedValue] {
        get { parts.trace ?? [] }
        set { self = Self(key: key, operation: operation, options: options, trace: newValue) }
    }

    /// Whether its options come to the same as these for a write that returns no body. Neither is copied for it.
    package func isWritten(as other: borrowing RequestOptions) -> Bool {
        parts.options.writeAlike(other)
    }

    /// Has its parts brought into the processor's caches, without looking at them.
    @inlinable @inline(__always)
    public func prefetch() { prefetchObject(of: parts, bytes: 192) }

    /// The same of what they refer to, a while later.
    @inlinable @inline(__always)
    package func prefetchKeyAndOperation() {
        prefetchObject(of: parts.key, bytes: 64)
        if parts.operation.isWrite { prefetchObject(of: parts.operation, bytes: 192) }
    }

    public static func == (a: Self, b: Self) -> Bool {
        (a.key, a.operation, a.options, a.trace) == (b.key, b.operation, b.options, b.trace)
    }

    public func hash(into hasher: inout Hasher) {
        hasher.combine(key)
        hasher.combine(operation)
    }
}

extension ClientRequest: CustomReflectable {
    /// It is printed as a struct of its parts would be.
    public var customMirror: Mirror {
        Mirror(
            self, children: ["key": key, "operation": operation, "options": options, "trace": trace],
            displayStyle: .struct)
    }
}

/// What to do with the key. Boxed: most are much smaller than a put.
public indirect enum Operation: Hashable, Sendable {
    case get
    /// Stores a value, replacing the siblings that `context` covers (none without one).
    case put(Content, context: VersionVector?, condition: Condition?)
    /// Deletes the siblings that `context` covers; without a context, those that a quorum read finds.
    case delete(context: VersionVector?, condition: Condition?)
    /// Performs an operation of the key's replicated type, given in its canonical bytes (`ReplicatedType.Operation`).
    ///
    /// `context`: what the client has seen, where the operation is to act on that; without one it acts on what the owner
    /// holds that performs it. `id`: the operation's name. Whoever gives one says that the operation may be performed
    /// again under it, by another owner (`ReplicatedType.mayRepeat`): then a retry needs no answer to the first try.
    case update(ByteBuffer, context: VersionVector?, id: OperationID?)

    /// Whether it changes anything.
    @inlinable public var isWrite: Bool {
        switch self {
        case .get: false
        case .put, .delete, .update: true
        }
    }
}

/// What must hold for a write to be applied. Such a write is an ordered command, unless `ordered` is off.
public enum Condition: Hashable, Sendable {
    /// There is no value (HTTP: `If-None-Match: *`; Riak: `if_none_match`).
    case absent
    /// There is a value (HTTP: `If-Match: *`).
    case present
    /// The object's context is exactly this (Riak: `if_not_modified`). `of` is the key that the context was read from: the Swift
    /// client checks it, and does not send it.
    indirect case unmodified(VersionVector, of: ObjectKey? = nil)
    /// There is a value, and each sibling has one of these vtags; or one of these is that of the context that several siblings
    /// have (HTTP: `If-Match`).
    case anyVtag([String])
    /// None of the siblings has one of these vtags (HTTP: `If-None-Match`).
    case noVtag([String])
    /// No sibling was written after this time (HTTP: `If-Unmodified-Since`).
    case unmodifiedSince(WallTime)
    /// Some sibling was written after this time, or there is none (HTTP: `If-Modified-Since`).
    case modifiedSince(WallTime)
}
