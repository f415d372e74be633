// The table of commands, family by family.

extension DataCommand {
    package static let all = keyless + scripting
}
