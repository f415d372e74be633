// The options of a node that is none of the cluster's creation: whom it asks to be taken in, and as what. A member moves with
// the same ones.

import ArgumentParser
import CoterieConfig
import CoteriePrimitives
import CoterieRing

struct JoiningOptions: ParsableArguments {
    @Option(
        name: .long,
        help: ArgumentHelp(
            "Join the cluster through these peer addresses.",
            valueName: "host:port,…"))
    var join: String?

    @Option(
        name: .long, help: ArgumentHelp("Where it listens for peers.", valueName: "host:port"))
    var peer: String?

    @Option(name: .long, help: ArgumentHelp("Where it listens for HTTP.", valueName: "host:port"))
    var http: String?

    @Option(name: .long, help: "With --join: its zone.")
    var zone: String?

    @Option(name: .long, help: "With --join: its share of the slots, relative to the others'.")
    var weight: Int?

    static let flags = ["--join", "--peer", "--http", "--zone", "--weight"]

    /// Empty without `--join`.
    func seeds() throws(SettingsError) -> [Endpoint] {
        var seeds: [Endpoint] = []
        for text in (join ?? "").split(separator: ",") { seeds.append(try Self.endpoint(String(text), "--join")) }
        return seeds
    }

    /// Those that are given.
    func addresses() throws(SettingsError) -> (peer: Endpoint?, http: Endpoint?) {
        let given = (
            peer: try peer.map { (text) throws(SettingsError) in try Self.endpoint(text, "--peer") },
            http: try http.map { (text) throws(SettingsError) in try Self.endpoint(text, "--http") }
        )
        if let peer = given.peer, peer == given.http {
            throw SettingsError("--peer and --http need an address each, not both \(peer)", origin: .flag("--http"))
        }
        return given
    }

    /// As the node wants to be.
    func member(named name: String) throws(SettingsError) -> Member {
        guard case (let peer?, let http?) = try addresses() else {
            throw SettingsError(
                "is missing: a node that joins says where it listens, by --peer and --http", setting: "--peer")
        }
        let member = Member(
            number: MemberNumber(0), name: name, zone: zone ?? Member.defaultZone, weight: weight ?? 1,
            peer: peer, http: http)
        if let objection = StagedChange(joining: member).objection { throw SettingsError("\(objection)") }
        return member
    }

    private static func endpoint(_ text: String, _ flag: String) throws(SettingsError) -> Endpoint {
        do throws(EndpointError) {
            return try Endpoint.parse(text)
        } catch {
            throw SettingsError("\(error)", origin: .flag(flag))
        }
    }
}
