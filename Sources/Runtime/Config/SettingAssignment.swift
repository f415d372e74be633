// A setting as a file, a flag or a variable gives it: a name and a text.

/// One setting with its value as text, and where it was given.
public struct SettingAssignment: Sendable {
    public let setting: SettingName
    public let text: String
    public let origin: SettingOrigin

    public init(_ setting: SettingName, _ text: String, origin: SettingOrigin) {
        self.setting = setting
        self.text = text
        self.origin = origin
    }
}

/// The three spellings of a setting.
public struct SettingName: Hashable, Sendable {
    /// As in the YAML file, sections joined by dots: `limits.maxValueBytes`.
    public let name: String

    public init(_ name: String) { self.name = name }

    /// `COTERIE_LIMITS_MAX_VALUE_BYTES`.
    public var environmentName: String { "COTERIE_" + words.joined(separator: "_").uppercased() }

    /// `--limits-max-value-bytes`.
    public var flag: String { "--" + words.joined(separator: "-") }

    /// The name's words in lower case: `limits`, `max`, `value`, `bytes`.
    private var words: [String] {
        var words: [String] = [""]
        for character in name {
            if character == "." {
                words.append("")
            } else if character.isUppercase {
                words.append(character.lowercased())
            } else {
                words[words.count - 1].append(character)
            }
        }
        return words
    }
}
