// The documents that this module's interface names.

@_exported import CoterieAPI
