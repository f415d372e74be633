// SwiftNIO's addresses, as layouts and logs have them.

import CoterieRing
import NIOCore

extension SocketAddress {
    /// Without host and port where it is no address of IP.
    package var endpoint: Endpoint { Endpoint(host: ipAddress ?? "", port: port ?? 0) }
}
