// Lines that move on a terminal for as long as something goes on.

extension LiveLines {
    /// Runs `body`, and meanwhile draws what `paint` says, again and again; all is gone when it ends. `paint` is told how long ago
    /// this began, and how long ago it was asked last.
    package static func draw<Result: Sendable>(
        on output: Output, every interval: Duration = .milliseconds(250), while body: () async throws -> Result,
        _ paint: @escaping @Sendable (_ elapsed: Duration, _ sinceLast: Duration) async -> [String]
    ) async throws -> Result {
        let painter = Task {
            var lines = LiveLines(output)
            let clock = ContinuousClock()
            let begin = clock.now
            var last = begin
            while !Task.isCancelled {
                let now = clock.now
                lines.draw(await paint(now - begin, now - last))
                last = now
                try? await Task.sleep(for: interval)
            }
            lines.erase()
            lines.leave()
        }
        do {
            let result = try await body()
            painter.cancel()
            await painter.value
            return result
        } catch {
            painter.cancel()
            await painter.value
            throw error
        }
    }
}
