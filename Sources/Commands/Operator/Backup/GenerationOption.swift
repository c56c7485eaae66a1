import ArgumentParser
import Backup
import NodeConfig

/// `--at TIME`: chooses one generation of a backup.
struct GenerationOption: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Use the last generation that began at or before this time, such as '2026-03-01 14:30'.",
            discussion:
                "The time is local unless it ends in Z or an offset. It includes the whole day, minute or second that it names.",
            valueName: "time"))
    var at: String?

    var time: BackupTime? { at.flatMap { BackupTime($0) } }

    func validate() throws {
        guard let at, time == nil else { return }
        throw ValidationError(
            "--at takes a time such as 2026-03-01, '2026-03-01 14:30' or 2026-03-01T14:30:00Z, not '\(String(at.prefix(100)).printable)'"
        )
    }
}
