// Writes and reads the tape on which values cross to Lua and back (CCoterieLua.h).

import CCoterieLua
import CoterieRedisCommands
import NIOCore

/// Writing returns false once the tape is full. The C side notices that itself, and stops the script.
struct Tape {
    let state: OpaquePointer

    func clear() { script_clear(state) }

    @discardableResult
    func put(_ words: [ByteBuffer]) -> Bool { put(.array) && words.allSatisfy { put(.bulk, $0) } && put(.end) }

    /// Writes a command's answer as a client of that version of the protocol would receive it.
    @discardableResult
    func put(_ value: RESPValue, inRESP3: Bool) -> Bool {
        func aggregate(_ kind: ScriptKind, _ parts: some Sequence<RESPValue>) -> Bool {
            put(inRESP3 ? kind : .array) && parts.allSatisfy { put($0, inRESP3: inRESP3) } && put(.end)
        }
        switch value {
        case .ok: return put(.status, "OK")
        case .simple(let text): return put(.status, text)
        case .error(let error): return put(.error, error.description)
        case .integer(let number): return put(.integer, integer: number)
        case .bulk(let bytes): return put(.bulk, bytes)
        case .null, .nullArray: return put(.null)
        case .double(let number): return inRESP3 ? put(.double, real: number) : put(.bulk, number.redisText)
        case .text(let text): return put(inRESP3 ? .text : .bulk, text)
        case .boolean(let isSo): return put(inRESP3 ? .boolean : .integer, integer: isSo ? 1 : 0)
        case .bigNumber(let digits): return put(inRESP3 ? .bigNumber : .bulk, digits)
        case .pairs(let parts) where inRESP3:
            let pairs = stride(from: 1, to: parts.count, by: 2).lazy.map {
                RESPValue.array([parts[$0 - 1], parts[$0]])
            }
            return aggregate(.array, pairs)
        case .array(let parts), .pairs(let parts): return aggregate(.array, parts)
        case .set(let parts): return aggregate(.set, parts)
        case .map(let parts): return aggregate(.map, parts)
        }
    }

    private func put(_ kind: ScriptKind, integer: Int64 = 0, real: Double = 0) -> Bool {
        script_put(state, ScriptItem(kind: kind, integer: integer, real: real, bytes: nil, count: 0))
    }

    private func put(_ kind: ScriptKind, _ bytes: UnsafeRawBufferPointer) -> Bool {
        script_put(state, ScriptItem(kind: kind, integer: 0, real: 0, bytes: bytes.baseAddress, count: bytes.count))
    }

    private func put(_ kind: ScriptKind, _ bytes: ByteBuffer) -> Bool {
        bytes.withUnsafeReadableBytes { put(kind, $0) }
    }

    private func put(_ kind: ScriptKind, _ text: String) -> Bool {
        var text = text
        return text.withUTF8 { put(kind, UnsafeRawBufferPointer($0)) }
    }

    /// All strings up to an end.
    func takeWords() -> [ByteBuffer] {
        var words: [ByteBuffer] = []
        while case let item = script_take(state), item.kind != .end { words.append(ByteBuffer(bytes: item.contents)) }
        return words
    }

    /// Nil at an end.
    func takeLine() -> String? {
        let item = script_take(state)
        return item.kind == .end ? nil : item.line
    }

    /// Nil at an end.
    func takeValue() -> RESPValue? {
        let item = script_take(state)
        switch item.kind {
        case .end: return nil
        case .null: return .null
        case .integer: return .integer(item.integer)
        case .double: return .double(item.real)
        case .bulk: return .bulk(ByteBuffer(bytes: item.contents))
        case .status: return item.contents.elementsEqual("OK".utf8) ? .ok : .simple(item.line)
        case .error: return .error(RESPError(item.line))
        case .text: return .text(String(decoding: item.contents, as: UTF8.self))
        case .boolean: return .boolean(item.integer != 0)
        case .bigNumber: return .bigNumber(item.line)
        case .array: return .array(takeParts())
        case .set: return .set(takeParts())
        case .map: return .map(takeParts())
        }
    }

    private func takeParts() -> [RESPValue] {
        var parts: [RESPValue] = []
        while let part = takeValue() { parts.append(part) }
        return parts
    }
}

extension ScriptItem {
    fileprivate var contents: UnsafeRawBufferPointer { UnsafeRawBufferPointer(start: bytes, count: count) }

    /// The contents with spaces for ends of lines, which would end a status or an error early in the protocol.
    fileprivate var line: String {
        let ends = (UInt8(ascii: "\r"), UInt8(ascii: "\n"))
        return String(decoding: contents.map { $0 == ends.0 || $0 == ends.1 ? UInt8(ascii: " ") : $0 }, as: UTF8.self)
    }
}
