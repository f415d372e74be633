// A store that began with the first layout of a new cluster, and hears of an older cluster's.

import CoterieControl
import CoterieNodeBase
import CoterieNodeTestSupport
import CoteriePrimitives
import CoterieRing
import CoterieWire
import Testing

@Suite struct PlacementTests {
    private let old: Layout

    init() throws { old = try Layout(nodes: 3, placesRedisBySlot: false) }

    private func tell(_ layout: Layout, to bench: Bench) {
        let message = Message.layoutReply(LayoutReply(layout: layout.encoded()))
        bench.run { bench.control.handle(.message(message, from: Bench.peers[0]), $0, &$1) }
    }

    @Test(arguments: [Service.introducing, .rebuilding])
    func aStoreThatDoesNotServeTakesTheOldPlacementAndKeepsIt(_ service: Service) throws {
        let bench = try Bench(service: service, placesRedisBySlot: true)
        let new = bench.view.layout
        for told in [old, new] {
            tell(told, to: bench)
            #expect(bench.view.layout == old && bench.controlStore.metadata(MetadataName.layout) == old.encoded())
        }
    }

    @Test func aLaterLayoutThatIsBeingRecordedIsNotOverwritten() throws {
        let bench = try Bench(service: .introducing, placesRedisBySlot: true)
        for told in [old.goingOn(), old] { tell(told, to: bench) }
        #expect(bench.controlStore.metadata(MetadataName.layout) == old.goingOn().encoded())
    }

    @Test(arguments: [Service.starting, .serving])
    func aStoreThatMayHoldDataKeepsItsPlacement(_ service: Service) throws {
        let bench = try Bench(service: service, placesRedisBySlot: true)
        for told in [old, old.goingOn()] { tell(told, to: bench) }
        #expect(bench.view.layout.placesRedisBySlot && bench.controlStore.metadata(MetadataName.layout) == nil)
    }

    @Test func aFirstLayoutOfAnotherDefinitionIsNotTaken() throws {
        let bench = try Bench(service: .introducing, placesRedisBySlot: true)
        tell(try Layout(nodes: 4, placesRedisBySlot: false), to: bench)
        #expect(bench.view.layout.placesRedisBySlot && bench.controlStore.metadata(MetadataName.layout) == nil)
    }
}
