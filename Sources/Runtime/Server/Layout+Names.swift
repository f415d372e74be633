// Machines know members by number (m3). Operators and commands know them by name (n3), so logs use the name.

import CoteriePrimitives
import CoterieRing

extension Layout {
    /// A machine's description with its member numbers replaced by names. Not for text that users wrote.
    func namingMembers(in value: some CustomStringConvertible) -> String {
        value.description.replacing(/\bm([0-9]+)\b/.wordBoundaryKind(.simple)) { match in
            UInt32(match.output.1).map { name(of: MemberNumber($0)) } ?? String(match.output.0)
        }
    }
}
