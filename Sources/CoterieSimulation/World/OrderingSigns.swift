// What the world asks about the ordering protocol, for a node that does not run it.

import CoterieReplication
import CoterieWire

extension Message {
    var isOrdering: Bool { false }
}

extension NodeMachine {
    var hasOrderingWork: Bool { false }
    var isRestoringAcceptors: Bool { false }
}
