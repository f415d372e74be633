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
        ("COTERIE.PUT k v", Failure(.operationRefused, "any text", unmet: .modified), "-any text"),
    ]) func theMinterRefusesTheWrite(command: String, refusal: Failure, answer: String) throws {
        let client = try Conversation()
        client.node.fake.state.withLock { $0.nextFailure = refusal }
        #expect(try client.say(command + "\r\n") == answer + "\r\n")
    }
}
