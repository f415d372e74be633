// How an operator asks for a member's move. It is no setting: a cluster file is copied with the data, and edited to run the copy.

import ArgumentParser

struct MovingOptions: ParsableArguments {
    @Flag(name: .long, help: "Move the member to its new addresses. Not for a copy of its data directory.")
    var move = false

    static let flag = "--move"
}
