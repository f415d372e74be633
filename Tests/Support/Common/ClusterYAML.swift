// The cluster file that tests of settings start from.

/// A cluster of three nodes; `more` is appended.
package func yaml(_ more: String = "") -> String {
    """
    cluster:
      name: local
      partitions: 64
      replicas: 3
      nodes:
        - {name: n1, number: 1, peer: "127.0.0.1:7101", http: "127.0.0.1:8101", zone: z1}
        - {name: n2, number: 2, peer: "127.0.0.1:7102", http: "127.0.0.1:8102", zone: z2}
        - {name: n3, number: 3, peer: "127.0.0.1:7103", http: "127.0.0.1:8103", weight: 2}

    """ + more
}
