// A program that embeds a node reads a cluster file, and needs no second import for that.

@_exported import CoterieConfig
