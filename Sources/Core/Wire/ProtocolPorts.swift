/// Where a node serves the protocols that the layout does not know of; 0: nowhere.
public struct ProtocolPorts: Hashable, Codable, Sendable {
    public var resp: UInt16
    public var riak: UInt16

    public init(resp: UInt16 = 0, riak: UInt16 = 0) {
        self.resp = resp
        self.riak = riak
    }
}
