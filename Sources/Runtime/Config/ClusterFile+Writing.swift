// A cluster file as a person would write it: one line for a node, nothing that says the default.

import CoteriePrimitives
import CoterieRing
import Yams

extension ClusterFile {
    private typealias Fields = [(name: String, value: Node)]

    /// The YAML text; reading it gives this file back.
    public var text: String {
        get throws {
            var fields: Fields = [("cluster", Self.mapping(definitionFields))]
            if !joined.isEmpty { fields.append(("joined", Node(joined.map(Self.node)))) }
            if !left.isEmpty { fields.append(("left", Node(left.map(Self.scalar), .implicit, .flow))) }
            return try Yams.serialize(node: Self.mapping(fields + settingFields), width: -1, allowUnicode: true)
        }
    }

    private var definitionFields: Fields {
        var fields: Fields = [
            ("name", Self.scalar(cluster.name)), ("partitions", Node("\(cluster.partitions)")),
            ("replicas", Node("\(cluster.replicas)")),
        ]
        if let key = cluster.hashKey {
            let digits = Self.hexadecimal(key.k0) + Self.hexadecimal(key.k1)
            fields.append(("hashKey", Node(digits, .implicit, .doubleQuoted)))
        }
        fields.append(("nodes", Node(cluster.members.map(Self.node))))
        if !ownTypes.isEmpty { fields.append(("types", Node(ownTypes.map(Self.node)))) }
        return fields
    }

    /// The types that a reader of this file would not add by itself.
    private var ownTypes: [BucketType] {
        let standard = ClusterDefinition.standardBucketTypes(replicas: cluster.replicas)
        return cluster.bucketTypes.filter { !standard.contains($0) }
    }

    private var settingFields: Fields {
        var fields: Fields = []
        var sections: [String: Fields] = [:]
        // Of two values for one setting the later holds, and YAML allows a key only once.
        for (index, assignment) in settings.enumerated()
        where !settings[(index + 1)...].contains(where: { $0.setting.name == assignment.setting.name }) {
            let parts = assignment.setting.name.split(separator: ".", maxSplits: 1).map(String.init)
            if parts.count == 2 {
                sections[parts[0], default: []].append((parts[1], Self.scalar(assignment.text)))
            } else {
                fields.append((parts[0], Self.scalar(assignment.text)))
            }
        }
        return fields + sections.sorted { $0.key < $1.key }.map { ($0.key, Self.mapping($0.value)) }
    }

    private static func node(of member: Member) -> Node {
        var fields: Fields = [("name", scalar(member.name))]
        if member.number.rawValue > 0 { fields.append(("number", Node("\(member.number.rawValue)"))) }
        fields.append(("peer", Node("\(member.peer)", .implicit, .doubleQuoted)))
        fields.append(("http", Node("\(member.http)", .implicit, .doubleQuoted)))
        if member.zone != Member.defaultZone { fields.append(("zone", scalar(member.zone))) }
        if member.weight != 1 { fields.append(("weight", Node("\(member.weight)"))) }
        return mapping(fields, .flow)
    }

    private static func node(of type: BucketType) -> Node {
        var fields: Fields = [
            ("name", scalar(type.name)), ("n", Node("\(type.n)")), ("type", scalar(type.kind.rawValue)),
        ]
        func add<Value: Equatable>(_ name: String, _ property: KeyPath<BucketProperties, Value?>) {
            guard let value = type.properties[keyPath: property], value != BucketProperties.standard[keyPath: property]
            else { return }
            fields.append((name, Node("\(value)")))
        }
        add("r", \.r)
        add("w", \.w)
        add("pr", \.pr)
        add("pw", \.pw)
        add("dw", \.dw)
        add("nodeConfirms", \.nodeConfirms)
        add("basicQuorum", \.basicQuorum)
        add("notfoundOk", \.notfoundOK)
        add("sloppy", \.sloppy)
        add("returnBody", \.returnBody)
        add("ordered", \.ordered?.rawValue)
        add("ttl", \.ttl)
        if let timeout = type.properties.timeout { fields.append(("timeout", Node(SettingText.text(of: timeout)))) }
        return mapping(fields, .flow)
    }

    private static func mapping(_ fields: Fields, _ style: Node.Mapping.Style = .block) -> Node {
        Node(fields.map { (Node($0.name), $0.value) }, .implicit, style)
    }

    /// The emitter quotes what the syntax requires, but not a text that would be read as no value.
    private static func scalar(_ text: String) -> Node {
        Node(text, .implicit, Node(text, .implicit, .plain).null == nil ? .any : .doubleQuoted)
    }

    private static func hexadecimal(_ word: UInt64) -> String {
        let digits = String(word, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }
}
