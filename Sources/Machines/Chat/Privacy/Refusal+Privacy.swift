import Model

extension Refusal {
    static let blocked = Refusal(.blocked, "one of you has blocked the other")

    static func tooManyBlocks(max: Int) -> Refusal {
        Refusal(
            .invalidRequest, "a user can block at most \(max) others",
            details: [RefusalDetail("max", .number(Int64(max)))])
    }
}
