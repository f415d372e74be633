// Cuts what is too large for one request.

extension Array {
    /// The fewest runs that keep to `most`. An element that exceeds it is a run of its own.
    package func runs(within most: (entries: Int, bytes: Int), size: (Element) -> (entries: Int, bytes: Int))
        -> [[Element]]
    {
        var (runs, room) = ([[Element]](), most)
        for element in self {
            let (entries, bytes) = size(element)
            if runs.isEmpty || entries > room.entries || bytes > room.bytes {
                runs.append([])
                room = most
            }
            runs[runs.count - 1].append(element)
            room = (room.entries - entries, room.bytes - bytes)
        }
        return runs
    }
}
