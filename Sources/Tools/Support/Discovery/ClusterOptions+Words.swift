// The options that name a cluster, written out again for a command that is printed.

extension ClusterOptions {
    /// What another command needs to reach the same cluster as the same user, quoted for a shell.
    package var words: [String] {
        let options = [
            ("data", data), ("node", node), ("user", login.user), ("password-file", login.passwordFile),
            ("ca", login.ca),
        ]
        return options.compactMap { name, value in value.map { "--\(name) \($0.shellQuoted)" } }
            + (login.cleartext ? ["--cleartext"] : [])
    }
}
