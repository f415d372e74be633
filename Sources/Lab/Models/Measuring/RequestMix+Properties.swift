// Workloads as YCSB writes them down: the files of its folder `workloads`, lines of NAME=VALUE.

import CoteriePrimitives

extension RequestMix {
    /// What such files also say, and what means nothing here.
    private static let withoutMeaning: Set<String> = [
        "workload", "operationcount", "readallfields", "writeallfields", "maxscanlength", "minscanlength",
        "scanlengthdistribution", "insertorder", "insertstart", "insertcount", "table", "fieldnameprefix",
        "zeropadding",
        "fieldlengthdistribution", "dataintegrity", "measurementtype",
    ]
    private static let meant = [
        "recordcount", "fieldcount", "fieldlength", "requestdistribution", "readproportion", "updateproportion",
        "insertproportion", "readmodifywriteproportion", "scanproportion",
    ]

    /// Reads one; errors name the line, and what is allowed.
    public init(properties text: String, name: String) throws(RejectedText) {
        self.init(name: name)
        var (fields, bytes): (Int?, Int?) = (nil, nil)
        // The files are Java properties: a line ends in LF, CRLF or CR, and a colon may stand for the equals sign.
        let lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" || $0 == "\r" }
        for (index, line) in lines.enumerated() {
            let line = Self.trimmed(line)
            guard let first = line.first, first != "#", first != "!" else { continue }
            let parts = line.split(maxSplits: 1, omittingEmptySubsequences: false) { $0 == "=" || $0 == ":" }
                .map(Self.trimmed)
            do throws(RejectedText) {
                guard parts.count == 2 else { throw RejectedText("\"\(line)\" is not NAME=VALUE") }
                switch parts[0] {
                case "fieldcount": fields = try Self.count(parts, in: 1 ... 1_000)
                case "fieldlength": bytes = try Self.count(parts, in: 0 ... 1 << 20)
                default: try take(parts[0], parts)
                }
            } catch {
                throw RejectedText("line \(index + 1): \(error.reason)")
            }
        }
        if fields != nil || bytes != nil { valueSize = min((fields ?? 10) * (bytes ?? 100), 1 << 20) }
        guard read + update + insert + readModifyWrite > 0 else {
            throw RejectedText("asks for nothing: give readproportion, updateproportion, or another one")
        }
    }

    private mutating func take(_ name: String, _ parts: [String]) throws(RejectedText) {
        switch name {
        case "recordcount": keys = try Self.count(parts, in: 2 ... 1_000_000)
        case "readproportion": read = try Self.proportion(parts)
        case "updateproportion": update = try Self.proportion(parts)
        case "insertproportion": insert = try Self.proportion(parts)
        case "readmodifywriteproportion": readModifyWrite = try Self.proportion(parts)
        case "scanproportion": if try Self.proportion(parts) > 0 { throw RejectedText("this workload \(Self.noScans)") }
        case "requestdistribution":
            guard let known = Popularity(rawValue: parts[1]) else {
                let allowed = Popularity.allCases.map(\.rawValue).joined(separator: ", ")
                throw RejectedText("requestdistribution=\(parts[1]): allowed are \(allowed)")
            }
            popularity = known
        case _ where Self.withoutMeaning.contains(name): break
        default: throw RejectedText("\"\(name)\" is not known: there are \(Self.meant.joined(separator: ", "))")
        }
    }

    private static func count(_ parts: [String], in allowed: ClosedRange<Int>) throws(RejectedText) -> Int {
        guard let value = Int(parts[1]), allowed.contains(value) else {
            throw RejectedText("\(parts[0])=\(parts[1]): allowed are \(allowed.lowerBound) to \(allowed.upperBound)")
        }
        return value
    }

    private static func proportion(_ parts: [String]) throws(RejectedText) -> Double {
        guard let value = Double(parts[1]), value >= 0, value <= 1 else {
            throw RejectedText("\(parts[0])=\(parts[1]): allowed are 0 to 1")
        }
        return value
    }

    private static func trimmed(_ text: some StringProtocol) -> String {
        String(text.drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace).reversed())
    }
}
