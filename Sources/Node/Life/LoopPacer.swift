import Glibc
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix

/// Lets the event loops of a busy machine pause between two turns, as `LoopPace` says.
///
/// NIO calls it on the loop's thread when a turn is over: everything has been sent, and the loop is about to wait for
/// events. So whatever comes during the pause only waits for the next turn.
final class LoopPacer: NIOEventLoopMetricsDelegate {
    private let paces = NIOLockedValueBox<[ObjectIdentifier: LoopPace]>([:])
    private let initial: LoopPace
    private let neighbours = NIOLockedValueBox(HostNeighbours())

    init(spacingMicroseconds: UInt64) { initial = LoopPace(spacingMax: spacingMicroseconds * 1_000) }

    func changeNeighbours(_ change: (inout HostNeighbours) -> Void) { neighbours.withLockedValue(change) }

    var isCrowded: Bool { paces.withLockedValue { $0.values.contains(where: \.isCrowded) } }

    /// Nanoseconds between the turns of the loop that pauses most.
    var spacing: UInt64 { paces.withLockedValue { $0.values.reduce(0) { max($0, $1.spacing) } } }

    func processedTick(info: NIOEventLoopTickInfo) {
        let now = info.endTime.uptimeNanoseconds
        let (pause, isDue) = paces.withLockedValue { paces in
            (
                paces[info.eventLoopID, default: initial].pause(at: now),
                paces[info.eventLoopID]?.isDue(at: now) ?? true
            )
        }
        if isDue {
            // On a system that does not tell, there is never a pause.
            let waited = Self.waited() ?? 0
            let neighbours = neighbours.withLockedValue { $0 }
            let (before, after) = paces.withLockedValue { paces in
                let place = neighbours.place(
                    ofLoop: paces.keys.count { $0 < info.eventLoopID }, of: paces.count)
                paces[info.eventLoopID]?.place = place
                let before = paces[info.eventLoopID]?.spacing
                paces[info.eventLoopID]?.look(at: now, waited: waited)
                return (before, paces[info.eventLoopID]?.spacing)
            }
            if (before == 0) != (after == 0) { Self.setPatient(after != 0) }
        }
        if pause > 0 { usleep(UInt32(pause / 1_000)) }
    }

    /// A patient thread has its full share of the cores, but interrupts nobody when it wakes up: the loop of another node can
    /// finish its turn. Leaves a policy that an operator has chosen.
    private static func setPatient(_ isPatient: Bool) {
        // SCHED_BATCH, which Swift does not import.
        let batch: Int32 = 3
        guard isPolicyDefault else { return }
        var parameters = sched_param()
        sched_setscheduler(0, isPatient ? batch : SCHED_OTHER, &parameters)
    }

    private static var isPolicyDefault: Bool { sched_getscheduler(getpid()) == SCHED_OTHER }

    /// Nanoseconds that this thread was ready, but had no core.
    private static func waited() -> UInt64? {
        let file = open("/proc/thread-self/schedstat", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        var text = [UInt8](repeating: 0, count: 64)
        let count = read(file, &text, text.count)
        guard count > 0 else { return nil }
        let figures = text[..<count].split(separator: UInt8(ascii: " "))
        return figures.count < 2 ? nil : UInt64(String(decoding: figures[1], as: UTF8.self))
    }
}
