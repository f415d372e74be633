// For which versions a vote holds that was got back while a layout had been accepted.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore
import Testing

@testable import CoterieControl

@Suite struct VotesTests {
    private let voters = (1 ... 3).map { MemberNumber($0) }

    /// Got back for version 5.
    private func restored() -> Votes {
        var votes = Votes(version: Epoch(5), isWhole: false)
        var pledge = Pledge()
        pledge.accepted = AcceptedLayout(ballot: Ballot(number: 1, nonce: 1), layout: ByteBuffer())
        votes.restore(by: Ballot(number: 2, nonce: 1), from: [(voters[1], pledge), (voters[2], Pledge())])
        return votes
    }

    @Test(arguments: [6, 7] as [UInt64]) func notForOneThatOthersMayHaveDecidedWithTheLostStore(version: UInt64) {
        var votes = restored()
        votes.begin(Epoch(version), voters: voters, isFollowing: false)
        #expect(!votes.canVote)
        votes.begin(Epoch(version + 1), voters: voters, isFollowing: true)
        #expect(!votes.canVote)
    }

    @Test func forAllBehindTheNextOneOfTheSameVoters() throws {
        var votes = restored()
        votes.begin(Epoch(6), voters: voters, isFollowing: true)
        #expect(votes.canVote && !votes.isWhole)
        votes = try Votes(decoding: votes.encoded())
        votes.begin(Epoch(9), voters: voters, isFollowing: false)
        #expect(votes.isWhole)
    }

    @Test func forAForcedEraButNotWhereItHasNotComeBackBefore() {
        var (votes, lost) = (restored(), Votes(version: Epoch(5), isWhole: false))
        let forced = Epoch(1 << 52 + 1)
        votes.begin(forced, voters: voters, isFollowing: false)
        lost.begin(forced, voters: voters, isFollowing: false)
        #expect(votes.isWhole && !lost.canVote)
    }
}
