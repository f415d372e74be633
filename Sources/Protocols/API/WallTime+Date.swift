// The time of a command's own machine.

import CoteriePrimitives
import Foundation

extension WallTime {
    package static var present: WallTime { WallTime(milliseconds: Int64(Date().timeIntervalSince1970 * 1_000)) }
}
