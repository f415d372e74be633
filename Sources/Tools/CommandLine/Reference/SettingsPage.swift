// The manual's page of settings, made from the settings table.

import CoterieServer

/// docs/reference/settings.md.
enum SettingsPage {
    /// Headings, paragraphs and tables.
    static var blocks: [String] {
        var blocks = [introduction, "## Common settings", table(SettingsHelp.common)]
        var rest = SettingsTable.all.filter { setting in !SettingsHelp.common.contains { $0.name == setting.name } }
        while let name = rest.first.map(section) {
            blocks += ["## Advanced: \(name)", table(rest.filter { section($0) == name })]
            rest.removeAll { section($0) == name }
        }
        return blocks
    }

    private static let introduction = """
        # Settings

        A setting has three spellings. The first one that is given wins, and an empty variable counts as not given.

        | source | example |
        | --- | --- |
        | flag of `coterie serve` | `--limits-max-value-bytes 1MiB` |
        | environment variable | `COTERIE_LIMITS_MAX_VALUE_BYTES=1MiB` |
        | YAML file (`--config`) | `limits: {maxValueBytes: 1MiB}` |

        A size is a number of bytes, or a whole number with `KiB`, `MiB` or `GiB`. A duration is a whole number with
        `us`, `ms`, `s`, `m`, `h` or `d`. `coterie serve --show-settings` prints a node's values and their sources.
        A YAML file may have 1 MiB, with its aliases expanded.
        """

    private static func section(_ setting: Setting) -> String {
        setting.name.contains(".") ? String(setting.name.prefix { $0 != "." }) : "node"
    }

    private static func table(_ settings: [Setting]) -> String {
        markdownTable(
            ["setting", "default", "allowed", "meaning"],
            settings.map { setting in
                let allowed = "\(setting.kind)".replacing(" | ", with: ", ").replacing(" … ", with: "–")
                return ["`\(setting.name)`", setting.defaultText, allowed, setting.documentation]
            })
    }
}
