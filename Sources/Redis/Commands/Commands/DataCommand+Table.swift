// The table of commands, family by family.

extension DataCommand {
    package static let all: [DataCommand] = Array(
        [
            Strings.commands, Increments.commands, CommonSubsequence.commands, Bitmaps.commands, BitFields.commands,
            Keys.commands, Expiry.commands, Hashes.commands, Lists.commands, ListSearches.commands, Sets.commands,
            SortedSets.commands, SortedRanges.commands, Combinations.commands, Pops.commands, Draws.commands,
            Scans.commands, Sketches.commands, keyless, scripting,
        ].joined())
}
