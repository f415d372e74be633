// The exit codes and the documents that this module's interface names.

@_exported import CoterieAPI
@_exported import CoterieConfig
