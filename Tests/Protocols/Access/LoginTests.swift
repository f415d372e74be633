// Logins: what they take, how long they hold, and what guessing costs.

import CoterieFakeNode
import CoteriePrimitives
import CoterieWire
import Foundation
import Synchronization
import Testing

@testable import CoterieAccess

@Suite struct LoginTests {
    private let key = ObjectKey(type: "default", bucket: "b", key: "k")

    @Test func aHashIsSaltedAndHoldsNoPassword() throws {
        let (one, other) = (try PasswordHash(of: "password", cost: 4), try PasswordHash(of: "password", cost: 4))
        #expect(one != other && one.matches("password") && !one.matches("passwore") && !one.matches(""))
        #expect(!String(decoding: try JSONEncoder().encode(one), as: UTF8.self).contains("password"))
    }

    /// The digest was computed by Python's `hashlib.scrypt(b"password", salt=b"salt", n=16, r=8, p=3, dklen=32)`.
    @Test func storedUsersOfFormatOneStayReadable() throws {
        let json = """
            {"format":1,"version":7,"usedSeeds":[],"users":{"u":{"grants":[{"role":"write","bucket":"b"}],
            "password":{"cost":4,"salt":"c2FsdA==","digest":"JL6HD/ZyxtGn4gupNiEr0mmchSUoe4eytmGmgQb3NVg="}}}}
            """
        let user = try #require(Accounts(json: json.utf8)?.users["u"])
        #expect(user.password.matches("password") && user.grants == [Grant(.write, bucket: "b")])
        #expect(Accounts(json: json.replacing("\"format\":1", with: "\"format\":2").utf8) == nil)
    }

    @Test func aRefusalIsLoggedWithWhoAndFromWhereButWithoutThePassword() async throws {
        let log = LogLines()
        let session = try await Persona.stranger.session(at: Persona.control(log: log))
        let login = Login(user: "reader", password: "hunter22")
        #expect(await session.logIn(.password(login)) == .wrong)
        #expect(await session.logIn(.password(Login(user: "nobody", password: Persona.password))) == .wrong)
        #expect(
            log.lines
                == ["reader", "nobody"].map {
                    "refused a login from=192.0.2.1:1 protocol=test reason=wrong user name or password user=\($0)"
                })
        #expect(!"\(login) \(String(reflecting: [login]))".contains("hunter22"))
    }

    @Test func theRightPasswordWithoutTLSIsRefused() async throws {
        await #expect(throws: LoginRefusal.needsTLS) {
            try await Persona.admin.session(at: Persona.control(allowsCleartext: false))
        }
    }

    @Test func changesTakeEffectOnAnOpenSession() async throws {
        let control = try Persona.control()
        let session = try await Persona.reader.session(at: control)
        #expect(session.denial(of: .write(key))?.code == .forbidden)
        try control.apply(.grant(Grant(.write, bucket: "b")), to: "reader")
        #expect(session.denial(of: .write(key)) == nil)
        try control.apply(.revoke(Grant(.write, bucket: "b")), to: "reader")
        #expect(session.denial(of: .write(key))?.code == .forbidden && session.denial(of: .read(key)) == nil)
        try control.apply(.password(PasswordHash(of: "another one", cost: 4)), to: "reader")
        #expect(session.denial(of: .read(key))?.code == .unauthenticated)
        await #expect(throws: LoginRefusal.wrong) { try await Persona.reader.session(at: control) }
    }

    @Test func aRemovedUsersSessionDoesNotPassForANewUserOfThatName() async throws {
        let control = try Persona.control()
        let session = try await Persona.reader.session(at: control)
        try control.apply(.remove, to: "reader")
        try control.apply(.add(PasswordHash(of: Persona.password, cost: 4), [Grant(.admin)]), to: "reader")
        #expect(session.denial(of: .connect)?.code == .unauthenticated)
    }

    @Test func aTokenIsNoPasswordAndEndsWithIt() async throws {
        let control = try Persona.control()
        let (token, secret) = Credential.newToken(of: "reader")
        try control.apply(.token(PasswordHash(of: secret, cost: 4)), to: "reader")
        let session = AccessSession(control)
        #expect(await session.logIn(.password(Login(user: "reader", password: secret))) == .wrong)
        #expect(await session.logIn(.token("reader.\(Persona.password)")) == .wrong)
        #expect(await session.logIn(.token(token)) == nil && session.user == "reader")
        try control.apply(.password(PasswordHash(of: "another one", cost: 4)), to: "reader")
        #expect(session.isStranger)
    }

    @Test func theLastAdministratorStays() throws {
        let control = try Persona.control()
        for change in [AccountChange.remove, .revoke(Grant(.admin))] {
            #expect(
                #expect(throws: Failure.self) { try control.apply(change, to: "admin") }?.message.contains(
                    "last administrator") == true)
        }
        try control.apply(.grant(Grant(.admin)), to: "writer")
        try control.apply(.remove, to: "admin")
    }

    @Test(arguments: [Grant(.read, prefix: ""), Grant(.read, bucket: ""), Grant(.monitor, bucket: "b")])
    func aGrantThatWouldMeanMoreThanItSaysIsRefused(_ grant: Grant) throws {
        #expect(
            #expect(throws: Failure.self) { try Persona.control().apply(.grant(grant), to: "guest") }?.code
                == .badRequest)
    }
}

@Suite struct GuessingTests {
    private final class Pauses: Sendable { let all = Mutex<[Duration]>([]) }

    private let pauses = Pauses()
    private let checker: PasswordChecker
    private let hash: PasswordHash

    init() throws {
        checker = PasswordChecker { [pauses] pause in if pause > .zero { pauses.all.withLock { $0.append(pause) } } }
        hash = try PasswordHash(of: "right", cost: 4)
    }

    private func check(_ secret: String, from host: String = "a") async -> PasswordChecker.Verdict {
        await checker.check(secret, against: hash, from: .init(host: host, user: "u"))
    }

    private func takePauses() -> Int { pauses.all.withLock { exchange(&$0, with: []).count } }

    @Test func delaysDoubleUpToTwoSeconds() {
        #expect(
            (0 ... 8).map(PasswordChecker.delay(afterFailures:))
                == [0, 0, 0, 250, 500, 1_000, 2_000, 2_000, 2_000].map { .milliseconds($0) })
    }

    /// Otherwise a guesser would take each answer that does not come at once for a no.
    @Test func afterFailuresEvenAKnownPasswordWaitsButNotThatOfAnotherHost() async {
        #expect(await check("right") == .right)
        for guess in 1 ... 7 { #expect(await check("guess \(guess)") == .wrong) }
        #expect(takePauses() > 0)
        #expect(await check("right") == .right && takePauses() == 1)
        #expect(await check("right", from: "b") == .right && takePauses() == 0)
    }

    @Test func aClientWithAnOutdatedPasswordIsSlowedAndHoldsUpNobody() async {
        for _ in 1 ... 8 { #expect(await check("outdated") == .wrong) }
        #expect(takePauses() == 5)
        #expect(await check("right") == .right && takePauses() == 0)
    }

    @Test func manyConnectionsWithTheRightPasswordAllComeIn() async {
        let verdicts = await withTaskGroup(of: PasswordChecker.Verdict.self) { group in
            for _ in 1 ... 500 { group.addTask { await check("right") } }
            return await group.reduce(into: []) { $0.append($1) }
        }
        #expect(verdicts == Array(repeating: .right, count: 500))
    }

    @Test func guessesSideBySideAreNotAllTried() async {
        let checker = PasswordChecker { _ in try? await Task.sleep(for: .milliseconds(200)) }
        let tried = await withTaskGroup(of: PasswordChecker.Verdict.self) { group in
            for guess in 1 ... 200 {
                group.addTask { await checker.check("\(guess)", against: hash, from: .init(host: "a", user: "u")) }
            }
            return await group.reduce(0) { $0 + ($1 == .wrong ? 1 : 0) }
        }
        #expect((3 ... 100).contains(tried))
    }
}
