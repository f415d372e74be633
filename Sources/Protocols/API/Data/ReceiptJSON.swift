// The part of a receipt that tells of a local quorum, for HTTP bodies and the command line.

import CoterieWire

/// A `Receipt.Zone` as JSON.
package struct ZoneJSON: Encodable {
    let name: String
    let owners: Int
    let met: Int

    package init(_ zone: Receipt.Zone) { (name, owners, met) = (zone.name, zone.owners, zone.met) }
}
