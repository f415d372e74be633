// Latencies in the log format of HdrHistogram (hdrhistogram.org, version 1.3), which its plotters and analysers read: a line for each
// histogram, with its counts in the compressed encoding V2 and base64.

import CoterieLab
import CoterieLatency
import CoteriePrimitives
import Foundation
import NIOCore

/// A log while it grows.
struct HistogramLog: Sendable {
    private var lines: [String]

    /// - Parameter start: seconds since 1970.
    init(start: Double) {
        lines = [
            "#[Histogram log format version 1.3]",
            "#[StartTime: \(Figures.decimal(start, 3)) (seconds since epoch)]",
            "\"StartTimestamp\",\"Interval_Length\",\"Interval_Max\",\"Interval_Compressed_Histogram\"",
        ]
    }

    var text: String { lines.joined(separator: "\n") + "\n" }

    /// Adds a histogram.
    ///
    /// - Parameters:
    ///   - tag: without commas and spaces.
    ///   - begin: seconds since the log's start. `seconds`: how long it was recorded.
    mutating func add(_ latencies: LatencyCounts, tag: String, begin: Double, seconds: Double) {
        guard latencies.count > 0 else { return }
        let histogram = HdrEncoding(latencies)
        lines.append(
            "Tag=\(tag),\(Figures.decimal(begin, 3)),\(Figures.decimal(seconds, 3)),"
                + "\(Figures.decimal(Double(histogram.max) / 1e6, 3)),\(histogram.base64)")
    }
}

/// A histogram of nanoseconds with three significant digits, as HdrHistogram lays it out.
struct HdrEncoding {
    private static let digits: Int32 = 3
    private static let highest: Int64 = 3_600_000_000_000
    /// Half of the 2,048 steps that three digits need in each doubling, as a power of two.
    private static let halfMagnitude = 10

    private var counts: [Int] = []
    private(set) var max: Int64 = 0

    init(_ latencies: LatencyCounts) {
        for (latency, count) in latencies.recorded {
            let value = min(Int64((latency * 1e6).rounded()), Self.highest)
            let index = Self.index(of: value)
            while counts.count <= index { counts.append(0) }
            counts[index] += count
            max = Swift.max(max, value)
        }
    }

    static func index(of value: Int64) -> Int {
        let mask = Int64(2 << halfMagnitude) - 1
        let bucket = 64 - (value | mask).leadingZeroBitCount - halfMagnitude - 1
        return (bucket << halfMagnitude) + Int(value >> Int64(bucket))
    }

    /// The encoding V2, compressed and in base64.
    var base64: String {
        var payload = ByteBuffer()
        for number in runs { Self.write(number, to: &payload) }
        var whole = ByteBuffer()
        whole.writeInteger(Int32(0x1c84_9303 | 0x10))
        whole.writeInteger(Int32(payload.readableBytes))
        whole.writeInteger(Int32(0))
        whole.writeInteger(Self.digits)
        whole.writeInteger(Int64(1))
        whole.writeInteger(Self.highest)
        whole.writeInteger(Double(1).bitPattern)
        whole.writeBuffer(&payload)
        var packed = whole.compressed() ?? Self.stored(whole)
        var out = ByteBuffer()
        out.writeInteger(Int32(0x1c84_9304 | 0x10))
        out.writeInteger(Int32(packed.readableBytes))
        out.writeBuffer(&packed)
        return Data(out.readableBytesView).base64EncodedString()
    }

    /// The counts in order; several zeros in a row as one negative number.
    private var runs: [Int] {
        var runs: [Int] = []
        var zeros = 0
        for count in counts {
            guard count > 0 else {
                zeros += 1
                continue
            }
            if zeros > 0 { runs.append(zeros == 1 ? 0 : -zeros) }
            zeros = 0
            runs.append(count)
        }
        return runs
    }

    /// ZigZag LEB128, of nine bytes at most.
    private static func write(_ number: Int, to out: inout ByteBuffer) {
        var rest = Int64(number).zigzag
        for _ in 0 ..< 8 {
            guard rest >= 0x80 else { break }
            out.writeInteger(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        out.writeInteger(UInt8(truncatingIfNeeded: rest))
    }

    /// As zlib writes what it cannot make smaller (RFC 1950, 1951): one block, as it is. Such histograms have a few bytes.
    private static func stored(_ bytes: ByteBuffer) -> ByteBuffer {
        var (a, b): (UInt32, UInt32) = (1, 0)
        for byte in bytes.readableBytesView {
            a = (a + UInt32(byte)) % 65_521
            b = (b + a) % 65_521
        }
        let length = UInt16(bytes.readableBytes)
        var out = ByteBuffer(bytes: [0x78, 0x01, 0x01])
        out.writeInteger(length, endianness: .little)
        out.writeInteger(~length, endianness: .little)
        out.writeImmutableBuffer(bytes)
        out.writeInteger(b << 16 | a)
        return out
    }
}
