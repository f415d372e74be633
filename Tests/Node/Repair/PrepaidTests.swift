// Writes pay for the removal of what they leave.

import CoterieNodeBase
import Testing

@testable import CoterieRepair

@Suite struct PrepaidTests {
    @Test func aSmallWriteDoesNotPayForALargeRecord() {
        var (prepaid, budget) = (Prepaid(), BackgroundBudget(BackgroundSettings()))
        prepaid.pay(bytes: 100)
        prepaid.spend(bytes: 1 << 20, or: &budget)
        for _ in 0 ..< 100 { prepaid.pay(bytes: 100) }
        #expect(!prepaid.hasCredit)
        prepaid.pay(bytes: 1 << 20)
        #expect(prepaid.hasCredit)
    }
}
