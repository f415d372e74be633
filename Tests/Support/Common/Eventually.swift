// Waiting in tests of real processes and threads.

/// Waits until `condition` holds; false where it does not within `seconds`.
public func eventually(within seconds: Int = 60, _ condition: () async -> Bool) async -> Bool {
    let deadline = ContinuousClock.now + .seconds(seconds)
    while .now < deadline, !Task.isCancelled {
        if await condition() { return true }
        try? await Task.sleep(for: .milliseconds(10))
    }
    return await condition()
}
