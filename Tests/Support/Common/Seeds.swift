// How much the random tests try.

import Foundation

/// How many times as many seeds the random tests take: the environment variable `COTERIE_SEEDS`, 1 where it is not set.
package let seedsFactor = max(1, ProcessInfo.processInfo.environment["COTERIE_SEEDS"].flatMap { Int($0) } ?? 1)
