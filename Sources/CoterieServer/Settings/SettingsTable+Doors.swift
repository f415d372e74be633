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
            "The pause before a lost peer is first tried again; it doubles with each failure."),
        .span(
            "transport.reconnectMax", \.transport.reconnectMax, .milliseconds(1) ... .seconds(600),
            "The longest such pause."),
        .span(
            "transport.connectTimeout", \.transport.connectTimeout, .milliseconds(10) ... .seconds(600),
            "How long the operating system may take to connect."),
        .span(
            "transport.helloTimeout", \.transport.helloTimeout, .milliseconds(20) ... .seconds(600),
            "How long the other end of a new connection may take to say who it is."),
        .span(
            "transport.probeTimeout", \.transport.probeTimeout, .milliseconds(10) ... .seconds(300),
            "How long a member may take to show that it lives when another process comes under its number."),
        .span(
            "transport.lingerTimeout", \.transport.lingerTimeout, .milliseconds(1) ... .seconds(600),
            "How long a connection that is being closed may take to send what is left."),
        .size(
            "transport.maxHelloBytes", \.transport.maxHelloBytes, 1 << 10 ... 1 << 20,
            "Bytes of the longest frame before both ends have said who they are."),
        .span(
            "transport.frameTimeout", \.transport.frameTimeout, .milliseconds(100) ... .seconds(86_400),
            "A client's message that has begun to come must be whole after so long, after twice that at the latest."),
        .span(
            "transport.patience", \.transport.patience, .zero ... .seconds(1),
            "How long what a write's quorum does not need may wait for other messages or an fsync; 0: not at all."),
        .count(
            "transport.maxInboundConnections", \.transport.maxInboundConnections, 1 ... 1_000_000,
            "Connections of native clients at once."),
        .size(
            "transport.pauseClientBytes", \.transport.pauseClientBytes, 1 << 10 ... 1 << 30,
            "Unsent bytes beyond which nothing more is read from a client that does not read its answers."),
        .size(
            "transport.maxClientBacklogBytes", \.transport.maxClientBacklogBytes, 1 << 10 ... 16 << 30,
            "Unsent bytes beyond which such a client is disconnected."),
        .size(
            "transport.readBytes", \.transport.readBytes, 4 << 10 ... 16 << 20,
            "The largest piece that is read from a connection at once."),
    ]

    static let http: [Setting] = [
        .count(
            "http.maxConnections", \.http.maxConnections, 1 ... 1_000_000,
            "Connections at once; further ones wait to be accepted."),
        .size(
            "http.maxHeaderBytes", \.http.maxHeaderBytes, 1 << 13 ... 16 << 20,
            "Bytes of one header field, and of all headers of a request with its path."),
        .count("http.maxHeaderFields", \.http.maxHeaderFields, 16 ... 100_000, "Header fields of a request."),
        .size(
            "http.maxBodyBytes", \.http.maxBodyBytes, 1 << 20 ... 64 << 30,
            "Bytes that the bodies of all requests in progress may take together."),
        .span(
            "http.idleTimeout", \.http.idleTimeout, .milliseconds(100) ... .seconds(86_400),
            "A connection that sends no whole request head for so long is closed."),
        .span(
            "http.bodyTimeout", \.http.bodyTimeout, .milliseconds(100) ... .seconds(86_400),
            "How long a request's body may take to come."),
        .span(
            "http.lingerTimeout", \.http.lingerTimeout, .milliseconds(1) ... .seconds(600),
            "How long what a client still sends is taken and thrown away behind an answer that ends the connection."),
        .span(
            "http.stopTimeout", \.http.stopTimeout, .zero ... .seconds(3_600),
            "How long requests in progress may take once the node stops."),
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
    ]

    static let riak: [Setting] = [
        .count(
            "riak.port", \.riak.port, 0 ... LayoutLimits.ports.upperBound,
            "Where Riak's protocol buffers are served, on the host of the other doors; 0: nowhere."),
        .count(
            "riak.maxConnections", \.riak.maxConnections, 1 ... 1_000_000,
            "Connections at once; further ones are closed as they come."),
        .count(
            "riak.maxPipelined", \.riak.maxPipelined, 1 ... 65_536,
            "Requests of one connection that are under way at once."),
        .span(
            "riak.frameTimeout", \.riak.frameTimeout, .milliseconds(100) ... .seconds(86_400),
            "A message that has begun to come must be whole after so long, after twice that at the latest."),
        .span(
            "riak.stopTimeout", \.riak.stopTimeout, .zero ... .seconds(3_600),
            "How long requests under way may take once the node stops."),
    ]
    static let resp: [Setting] = [
        .count(
            "resp.port", \.resp.port, 0 ... LayoutLimits.ports.upperBound,
            "Where Redis' clients are served, on the host of the other doors; 0: nowhere."),
        .count(
            "resp.maxConnections", \.resp.maxConnections, 1 ... 1_000_000,
            "Connections at once; further ones are closed as they come."),
        .count(
            "resp.maxPipelined", \.resp.maxPipelined, 1 ... 65_536,
            "Commands of one connection that are under way at once."),
        .size("resp.maxCommandBytes", \.resp.maxCommandBytes, 1 << 10 ... 1 << 30, "Bytes of one command."),
        .count("resp.maxArguments", \.resp.maxArguments, 16 ... 1 << 20, "Words of one command."),
        .size(
            "resp.rankingBytes", \.resp.rankingBytes, 0 ... 1 << 36,
            "Memory in which each event loop keeps large sorted sets that were ranked lately; 0: none."),
        .span(
            "resp.commandTimeout", \.resp.commandTimeout, .milliseconds(100) ... .seconds(86_400),
            "A command that has begun to come must go on coming, and be whole after twice so long at the latest."),
        .span(
            "resp.idleTimeout", \.resp.idleTimeout, .zero ... .seconds(86_400 * 30),
            "A client that has sent nothing for so long is disconnected; 0: never."),
        .span(
            "resp.stopTimeout", \.resp.stopTimeout, .zero ... .seconds(3_600),
            "How long commands under way may take once the node stops."),
    ]
}
