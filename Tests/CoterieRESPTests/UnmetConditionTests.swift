// A command tells an unmet condition from other refusals by its type, whatever the text says.

import CoterieFakeNode
import CoterieRedisTypes
import CoterieTypes
import CoterieWire
import Synchronization
import Testing

@Suite struct UnmetConditionTests {
    @Test(arguments: [
        ("SETNX k v", Failure(.operationRefused, "any text", unmet: .present), ":0"),
        ("SETNX k v", Failure(.operationRefused, RedisUnion.Refusal.present), "-the key is there"),
        ("GETSET k v", Failure(.operationRefused, "any text", unmet: .modified), "$-1"),
    ]) func theOwnerRefusesTheWriteAfterTheRead(command: String, refusal: Failure, answer: String) throws {
        let client = try Conversation()
        client.node.change { $0.isHeld = true }
        #expect(try client.say(command + "\r\n") == "")
        client.node.fake.state.withLock { $0.nextFailure = refusal }
        client.node.change { $0.isHeld = false }
        #expect(try client.heard() == answer + "\r\n")
    }
}
