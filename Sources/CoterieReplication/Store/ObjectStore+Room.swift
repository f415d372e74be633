// Room on the disk is the engine's to tell. Without these the defaults of `StorageEngine` would answer that everything fits.

import CoterieStorage

extension ObjectStore {
    func hasRoom(for bytes: Int, _ need: RoomNeed) -> Bool { engine.hasRoom(for: bytes, need) }
    func willHaveRoom(for bytes: Int, _ need: RoomNeed) -> Bool { engine.willHaveRoom(for: bytes, need) }
}
