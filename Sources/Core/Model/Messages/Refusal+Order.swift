extension RefusalCode {
    /// Whether the same operation may succeed later, so that clients repeat it.
    package var isTemporary: Bool {
        switch self {
        case .unavailable, .overloaded, .draining, .unknown, .rateLimited, .storageFull: true
        default: false
        }
    }
}

extension Refusal {
    package static let unknownUnderOverload = Refusal(
        .unknown,
        "The partition is overloaded, and the request may have been applied; retry with the same client_message_id or request_id.",
        retryAfterMilliseconds: 1_000)

    package var isOverload: Bool { code == .overloaded || self == .unknownUnderOverload }

    /// The refusal of a send that must not overtake the one that got this refusal (guarantee G5). It has the same
    /// code where possible, so that a client reacts to both in the same way.
    package var forLaterSend: Refusal {
        let keepsCode = code == .rateLimited || code == .storageFull
        return Refusal(
            keepsCode ? code : isOverload ? .overloaded : .unavailable,
            "An earlier send to this conversation was refused; retry the refused sends in their order.",
            retryAfterMilliseconds: retryAfterMilliseconds, details: keepsCode ? details : [])
    }
}
