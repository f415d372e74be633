// A change of some of a bucket's properties. It names them, so that it leaves concurrent changes of the others alone.

/// Which properties to set or remove.
public struct PropertiesPatch: Hashable, Sendable {
    /// A property. The numbers are stored and sent: never reuse one.
    public enum Name: UInt8, Hashable, Sendable, CaseIterable {
        case r, w, pr, pw, dw, nodeConfirms, basicQuorum, notfoundOK, sloppy, returnBody, timeout, ordered, ttl, feed

        fileprivate var bit: UInt64 { 1 << UInt64(rawValue) }
    }

    /// The new values. A property that the patch names and that is nil here is removed.
    public private(set) var values: BucketProperties
    /// One bit for each `Name` that the patch leaves alone.
    package private(set) var untouched: UInt64

    /// Removes all overrides.
    public static let reset = PropertiesPatch(replacingAllWith: BucketProperties())

    public init(replacingAllWith values: BucketProperties) { (self.values, untouched) = (values, 0) }

    /// Takes the named properties from `values`.
    public init(_ names: some Sequence<Name>, of values: BucketProperties) {
        self.values = BucketProperties()
        untouched = Name.allCases.reduce(0) { $0 | $1.bit }
        for name in names {
            self.values.take(name, from: values)
            untouched &= ~name.bit
        }
    }

    package init(_ values: BucketProperties, untouched: UInt64) {
        self.init(Name.allCases.filter { untouched & $0.bit == 0 }, of: values)
    }

    public var names: [Name] { Name.allCases.filter { untouched & $0.bit == 0 } }

    public func applied(to properties: BucketProperties) -> BucketProperties {
        names.reduce(into: properties) { $0.take($1, from: values) }
    }
}

extension BucketProperties {
    fileprivate mutating func take(_ name: PropertiesPatch.Name, from other: BucketProperties) {
        switch name {
        case .r: r = other.r
        case .w: w = other.w
        case .pr: pr = other.pr
        case .pw: pw = other.pw
        case .dw: dw = other.dw
        case .nodeConfirms: nodeConfirms = other.nodeConfirms
        case .basicQuorum: basicQuorum = other.basicQuorum
        case .notfoundOK: notfoundOK = other.notfoundOK
        case .sloppy: sloppy = other.sloppy
        case .returnBody: returnBody = other.returnBody
        case .timeout: timeout = other.timeout
        case .ordered: ordered = other.ordered
        case .ttl: ttl = other.ttl
        case .feed: feed = other.feed
        }
    }
}
