// The protocols that a run may speak.

import ArgumentParser
import CoterieCommandSupport
import CoterieOperatingCommands
import CoterieRing
import NIOCore

/// By which of a node's doors requests come.
enum BenchDoor: String, ExpressibleByArgument, CaseIterable, Encodable, Sendable {
    case native, redis, riak, http

    /// The bucket type where none is chosen. Blind puts would pile up in one that keeps siblings.
    var usualType: String {
        switch self {
        case .native: "default"
        case .redis: "redis"
        case .riak, .http: "lww"
        }
    }

    /// Where it is at a node. An address that the user has given is that of the door itself.
    func endpoint(of node: KnownNode) -> Endpoint? {
        guard let peer = node.peer, let http = node.http else { return node.address }
        return switch self {
        case .native: peer
        case .redis: Endpoint(host: http.host, port: LocalCluster.respPort(beside: peer))
        case .riak: Endpoint(host: http.host, port: LocalCluster.riakPort(beside: peer))
        case .http: http
        }
    }

    /// - Parameter number: which of `plan.threads`.
    func client(_ plan: BenchPlan, number: Int, on eventLoop: any EventLoop) -> any BenchClient {
        switch self {
        case .native: NativeBenchClient(plan, on: eventLoop)
        case .redis: PipeliningClient<RedisDialect>(plan, number: number, on: eventLoop)
        case .riak: PipeliningClient<RiakDialect>(plan, number: number, on: eventLoop)
        case .http: PipeliningClient<HTTPDialect>(plan, number: number, on: eventLoop)
        }
    }
}
