// Users' text is shown on terminals, in logs, in reports and in error messages. All of them replace or escape these characters.

extension Unicode.Scalar {
    /// Whether it can move the cursor, start an escape sequence, break a line or reorder the text around it.
    package var isControl: Bool {
        if isASCII { return value < 0x20 || value == 0x7F }
        return properties.isBidiControl
            || [.control, .lineSeparator, .paragraphSeparator].contains(properties.generalCategory)
    }
}
