// The commands for those who read and write data.

import ArgumentParser

package enum DataCommands {
    package static let group = CommandGroup(
        name: "Data",
        subcommands: [
            PutCommand.self, GetCommand.self, DeleteCommand.self, KeysCommand.self, WatchCommand.self,
            CounterCommand.self,
            SetCommand.self,
            MapCommand.self, FlagCommand.self, RegisterCommand.self, MaxCommand.self, MinCommand.self,
            GrowOnlySetCommand.self, DistinctCountCommand.self, BoundedCounterCommand.self, BucketCommand.self,
            ImportCommand.self, ExportCommand.self,
        ])
}
