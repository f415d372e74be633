// The release that this program belongs to. It is the first version heading of CHANGELOG.md.

/// The program's version, as `--version` and every protocol tell it.
public enum CoterieVersion {
    public static let current = "0.2.0"
}
