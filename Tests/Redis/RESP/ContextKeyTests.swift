// `COTERIE.PUT` takes the context of its own key only.

import Testing

@Suite struct ContextKeyTests {
    @Test func theContextOfAnotherKeyIsRefused() throws {
        let client = try Conversation()
        _ = try client.say("SET bob unread\r\nSET alice 1\r\n")
        let context = try #require(try client.say("COTERIE.GET alice\r\n").split(separator: "\r\n").last)
        let refusal = try client.say("COTERIE.PUT bob 2 CONTEXT \(context)\r\n")
        #expect(refusal.hasPrefix("-ERR CONTEXT: causal context: it belongs to another key"))
        #expect(try client.say("GET bob\r\nCOTERIE.PUT alice 2 CONTEXT \(context)\r\n") == "$6\r\nunread\r\n+OK\r\n")
    }
}
