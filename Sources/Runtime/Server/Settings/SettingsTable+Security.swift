// The rows about TLS and logins.

import CoterieAccess
import CoteriePrimitives

extension SettingsTable {
    static let security: [Setting] = [
        .optionalText(
            "credentials", \.credentials, "a directory",
            "The node's directory from coterie credentials. With it, peers need certificates and clients a login."),
        .flag(
            "insecure", \.isInsecure,
            "Listen on a network without credentials: whoever reaches a port can read and change everything."),
        .flag(
            "allowCleartext", \.logins.allowsCleartext,
            "Accept logins from clients without TLS, whose passwords can then be read on the network."),
        .span(
            "loginTimeout", \.loginTimeout, .milliseconds(100) ... .seconds(600),
            "With credentials, how long a connection may stay open without a login."),
        .count(
            "passwordCost", \.logins.passwordCost, PasswordHash.costs,
            "The binary logarithm of scrypt's N for new passwords. Each step doubles time and memory."),
    ]
}
