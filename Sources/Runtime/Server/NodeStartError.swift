// Why a node does not start, in words that say what to do, and with the exit code that goes with it.

import CoterieHTTP
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTransport

public enum NodeStartError: Error, Sendable, CustomStringConvertible {
    /// The configuration names no such member.
    case unknownNode(name: String, known: [String])
    /// The cluster's definition cannot be laid out.
    case layout(LayoutError)
    /// The configuration contradicts itself.
    case configuration(String)
    /// The layout has a bucket type of a type that this program does not know.
    case unknownType(String)
    /// The data directory belongs to another cluster, or to another definition of this one.
    case otherCluster(directory: String, difference: String)
    /// The data directory belongs to another member of this cluster.
    case otherMember(directory: String, owner: String, name: String)
    /// A newer release has written the data directory.
    case unknownFormat(directory: String, format: Int)
    /// The cluster goes on without this node.
    case left(name: String, epoch: Epoch, directory: String)
    /// The cluster has another node of that name.
    case nameTaken(name: String, at: Endpoint)
    /// The layout has this member at other addresses, and no move was asked for.
    case otherAddresses(name: String, known: Member.Addresses, given: Member.Addresses)
    /// Neither the configuration nor the data directory makes this node a member, and it is told nobody to ask.
    case notAdmitted(name: String, directory: String)
    /// The node would listen on a network without credentials.
    case exposed(name: String, host: String)
    case credentials(directory: String, reason: String)
    case cannotCreate(directory: String, reason: String)
    /// Another process has the data directory.
    case locked(String)
    case store(StorageOpenError)
    case peerPort(ListenError)
    case httpPort(HTTPListenError)
    case riakPort(ListenError)
    case respPort(ListenError)
    /// The store could not be written at the start.
    case notWritable(String)

    public var description: String {
        switch self {
        case .unknownNode(let name, let known):
            "the cluster has no node '\(name)'; it has: \(known.joined(separator: ", "))"
        case .layout(let error): "the cluster's definition is wrong: \(error)"
        case .unknownType(let objection): "cannot serve this cluster: \(objection)"
        case .configuration(let problem): "the configuration is wrong: \(problem)"
        case .otherCluster(let directory, let difference):
            "\(directory) holds the data of another cluster: \(difference). Use another directory, or start with the "
                + "definition that this data was created with"
        case .otherMember(let directory, let owner, let name):
            "\(directory) holds the data of \(owner), not of \(name). Start \(name) on its own data directory, or on an "
                + "empty one to have it rebuilt from the other nodes"
        case .unknownFormat(let directory, let format):
            "\(directory) has the format \(format), and this program reads formats up to \(DirectoryFormat.current). "
                + "Nothing was changed: start the newer "
                + "coterie that wrote the directory, or restore a copy from before the upgrade"
        case .left(let name, let epoch, let directory):
            "\(name) has left the cluster: layout \(epoch.rawValue) does not name it. To take it in again as a new member, "
                + "start it with --join and another data directory than \(directory)"
        case .nameTaken(let name, let endpoint):
            "the cluster has a node '\(name)' already, at \(endpoint): to move it, start it on its own data directory with --move; "
                + "to rebuild it, start it at that address; or give this one another name. If that one is gone for ever, coterie cluster leave \(name) --lost and commit free its name"
        case .otherAddresses(let name, let known, let given):
            """
            the cluster has \(name) at \(known), and this process was started at \(given).
            To move \(name) there, add --move to this start. Otherwise correct --peer and --http, or its entry in the cluster file.
            Do not add --move on a copy of a data directory: the copy would take the place of \(name) in the live cluster.
            """
        case .notAdmitted(let name, let directory):
            "\(directory) does not show that \(name) was taken into a cluster: start it with --join, --peer and --http"
        case .exposed(let name, let host):
            """
            \(name) would listen on \(host) without credentials: whoever reaches it could read and change everything.
            Make the cluster's credentials once, and give each node its own:
              coterie credentials init creds --config cluster.yaml
              coterie serve … --credentials creds/nodes/\(name)
            For a node that joins a cluster with credentials:
              coterie credentials add creds \(name) --host HOST
            Or add --insecure, on a network where everybody is trusted.
            """
        case .credentials(let directory, let reason): "the credentials in \(directory) cannot be used: \(reason)"
        case .cannotCreate(let directory, let reason): "cannot use \(directory) as data directory: \(reason)"
        case .locked(let text): text
        case .store(let error): "\(error)"
        case .peerPort(let error): "\(error)"
        case .httpPort(let error): "\(error)"
        case .riakPort(let error): "protocol buffers: \(error)"
        case .respPort(let error): "RESP: \(error)"
        case .notWritable(let text): "the store cannot be written: \(text)"
        }
    }

    public var exitStatus: ExitStatus {
        switch self {
        case .unknownNode, .layout, .configuration, .unknownType, .otherCluster, .nameTaken: .badConfiguration
        case .notAdmitted, .otherMember, .exposed, .credentials, .unknownFormat, .otherAddresses: .badConfiguration
        case .left: .noMember
        case .cannotCreate: .cannotCreate
        case .locked: .locked
        case .store(.disk(.locked)): .locked
        case .store(.disk(.full)), .notWritable: .cannotCreate
        case .store: .ioError
        case .peerPort, .httpPort, .riakPort, .respPort: .unreachable
        }
    }
}
