// The types of other modules that this module's interface names.

@_exported import enum CoterieAPI.JSONValue
