// Carries out a route's steps without a connection.

@testable import CoterieHTTP

extension Routes {
    func answer(_ call: Call) async throws -> Answer {
        do {
            var step = try begin(call)
            while true {
                switch step {
                case .answer(let last): return answer(call, with: last)
                case .body(let limit, let next): step = try next(await call.body(limit))
                case .perform(let request, let next): step = try next(await data.perform(request))
                case .task(let work): step = try await work()
                }
            }
        } catch let problem as Problem {
            return answer(call, with: problem)
        }
    }
}
