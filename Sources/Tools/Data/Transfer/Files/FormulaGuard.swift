// A spreadsheet runs a cell that begins with =, +, - or @. An apostrophe in front makes it text (OWASP, "CSV Injection").
// Text that looks guarded already gets another apostrophe, so that taking one away always restores it.

enum FormulaGuard {
    /// With the full-width forms, which East Asian editions accept too.
    private static let signs = Set("=+-@＝＋－＠".unicodeScalars)

    static func apply(to cell: String) -> String {
        looksLikeFormula(cell) && !isNegativeNumber(cell) ? "'" + cell : cell
    }

    static func remove(from cell: String) -> String {
        cell.unicodeScalars.first == "'" && looksLikeFormula(cell) ? String(cell.unicodeScalars.dropFirst()) : cell
    }

    private static func looksLikeFormula(_ cell: String) -> Bool {
        cell.unicodeScalars.first { $0 != "'" && !$0.properties.isWhitespace }.map(signs.contains) ?? false
    }

    private static func isNegativeNumber(_ cell: String) -> Bool {
        cell.first == "-" && cell.dropFirst().allSatisfy { "0123456789.".contains($0) } && Double(cell) != nil
    }
}
