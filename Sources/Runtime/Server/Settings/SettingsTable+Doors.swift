// The rows of sections `transport` (connections of members and native clients), `http` (the HTTP door), `riak` (the door for
// Riak's protocol buffers) and `resp` (the door for Redis' clients).

import CoterieHTTP
import CoteriePrimitives
import CoterieRESP
import CoterieRiak
import CoterieRing
import CoterieTransport

extension SettingsTable {
    static let transport: [Setting] = [
        .span(
            "transport.reconnectInitial", \.transport.reconnectInitial, .milliseconds(1) ... .seconds(60),
            "The first back-off before reconnecting to a peer; it doubles with each failure."),
        .span(
            "transport.reconnectMax", \.transport.reconnectMax, .milliseconds(1) ... .seconds(600),
            "The longest back-off before reconnecting to a peer."),
        .span(
            "transport.connectTimeout", \.transport.connectTimeout, .milliseconds(10) ... .seconds(600),
            "The TCP connect timeout."),
        .span(
            "transport.helloTimeout", \.transport.helloTimeout, .milliseconds(20) ... .seconds(600),
            "The handshake timeout."),
        .span(
            "transport.probeTimeout", \.transport.probeTimeout, .milliseconds(10) ... .seconds(300),
            "How long a connected member has to answer when another process claims its number."),
        .span(
            "transport.frameTimeout", \.transport.frameTimeout, .milliseconds(100) ... .seconds(86_400),
            "A client that leaves a message incomplete is disconnected after one to two times this."),
        .span(
            "transport.patience", \.transport.patience, .zero ... .seconds(1),
            "How long messages and fsyncs that no quorum waits for may be delayed for batching; 0s: never."),
        .count(
            "transport.maxInboundConnections", \.transport.maxInboundConnections, 1 ... 1_000_000,
            "The most connections of native clients."),
        .size(
            "transport.pauseClientBytes", \.transport.pauseClientBytes, 1 << 10 ... 1 << 30,
            "Reading from a client pauses above this many unsent bytes."),
        .size(
            "transport.maxClientBacklogBytes", \.transport.maxClientBacklogBytes, 1 << 10 ... 16 << 30,
            "A client is disconnected above this many unsent bytes."),
    ]

    static let http: [Setting] = [
        .count(
            "http.maxConnections", \.http.maxConnections, 1 ... 1_000_000,
            "The most HTTP connections."),
        .size(
            "http.maxHeaderBytes", \.http.maxHeaderBytes, 1 << 13 ... 16 << 20,
            "The largest request head."),
        .count("http.maxHeaderFields", \.http.maxHeaderFields, 16 ... 100_000, "The most header fields in a request."),
        .size(
            "http.maxBodyBytes", \.http.maxBodyBytes, 1 << 20 ... 64 << 30,
            "Memory for the bodies of all requests in flight."),
        .span(
            "http.idleTimeout", \.http.idleTimeout, .milliseconds(100) ... .seconds(86_400),
            "A connection that sends no complete request head for this long is closed."),
        .span(
            "http.bodyTimeout", \.http.bodyTimeout, .milliseconds(100) ... .seconds(86_400),
            "How long a request's body may take to arrive."),
        .span(
            "http.stopTimeout", \.http.stopTimeout, .zero ... .seconds(3_600),
            "How long a graceful stop waits for HTTP requests in flight."),
        .list(
            "http.allowedHosts", \.http.allowedHosts, of: "a host such as db.example.com or db.example.com:8443, or *",
            where: { $0 == "*" || Authority(parsing: $0) != nil },
            "Host names that are served beside addresses, localhost and the members' own, such as a proxy's; * for all."
        ),
        .list(
            "http.allowedOrigins", \.http.allowedOrigins,
            of: "an origin such as https://app.example.com, without a path",
            where: { Origin(parsing: $0) != nil },
            "Origins whose web pages may read, write and administer, beside the members' own."),
        .count(
            "http.adminPort", \.http.adminPort, 0 ... LayoutLimits.ports.upperBound,
            "A port of its own for /admin, which the HTTP port then does not serve; 0: none."),
        .flag("http.cartPage", \.http.servesCartPage, "Serve the cart demo at /cart, as local clusters do."),
    ]

    static let riak: [Setting] = [
        .count(
            "riak.port", \.riak.port, 0 ... LayoutLimits.ports.upperBound,
            "The port for Riak's protobuf protocol; 0: off."),
        .count(
            "riak.maxConnections", \.riak.maxConnections, 1 ... 1_000_000,
            "The most protobuf connections."),
        .count(
            "riak.maxPipelined", \.riak.maxPipelined, 1 ... 65_536,
            "The most requests in flight per connection."),
        .span(
            "riak.frameTimeout", \.riak.frameTimeout, .milliseconds(100) ... .seconds(86_400),
            "A client that leaves a message incomplete is disconnected after one to two times this."),
        .span(
            "riak.stopTimeout", \.riak.stopTimeout, .zero ... .seconds(3_600),
            "How long a graceful stop waits for protobuf requests in flight."),
    ]
    static let resp: [Setting] = [
        .count(
            "resp.port", \.resp.port, 0 ... LayoutLimits.ports.upperBound,
            "The port for Redis clients; 0: off."),
        .count(
            "resp.clusterPort", \.resp.clusterPort, 0 ... LayoutLimits.ports.upperBound,
            "The port that CLUSTER names to Redis' cluster clients; 0: resp.port + 100, or a free port if that is taken."
        ),
        .count(
            "resp.maxConnections", \.resp.maxConnections, 1 ... 1_000_000,
            "The most RESP connections."),
        .count(
            "resp.maxPipelined", \.resp.maxPipelined, 1 ... 65_536,
            "The most commands in flight per connection."),
        .size("resp.maxCommandBytes", \.resp.maxCommandBytes, 1 << 10 ... 1 << 30, "The largest command."),
        .count("resp.maxArguments", \.resp.maxArguments, 16 ... 1 << 20, "The most arguments in a command."),
        .count(
            "resp.maxSubscriptions", \.resp.maxSubscriptions, 1 ... 1 << 24,
            "The most channels and patterns per connection."),
        .size(
            "resp.maxSubscriberBytes", \.resp.maxSubscriberBytes, 1 << 16 ... 1 << 36,
            "A subscriber with more than this left to read is disconnected."),
        .size(
            "resp.rankingBytes", \.resp.rankingBytes, 0 ... 1 << 36,
            "Each event loop's cache of recently ranked large sorted sets; 0: none."),
        .span(
            "resp.requestTimeout", \.resp.requestTimeout, .milliseconds(1) ... .seconds(3_600),
            "How long a command may wait for replicas. Keep it below the time after which clients send a command again."
        ),
        .span(
            "resp.commandTimeout", \.resp.commandTimeout, .milliseconds(100) ... .seconds(86_400),
            "A client that leaves a command incomplete is disconnected after one to two times this."),
        .span(
            "resp.idleTimeout", \.resp.idleTimeout, .zero ... .seconds(86_400 * 30),
            "A client that sends nothing for this long is disconnected; 0s: never."),
        .span(
            "resp.slowCommand", \.resp.slowCommand, .zero ... .seconds(3_600),
            "A command that takes this long, with its wait for replicas, enters SLOWLOG."),
        .flag(
            "resp.offersCluster", \.resp.offersCluster,
            "Answer CLUSTER, so that cluster clients connect to each node. Turn it off if they can reach only a balancer."
        ),
        .span(
            "resp.stopTimeout", \.resp.stopTimeout, .zero ... .seconds(3_600),
            "How long a graceful stop waits for commands in flight."),
    ]
}
