import Vocabulary

package enum ConversationRequest: Hashable, Sendable {
    case read(Read)
    case write(Write)

    package enum Read: Hashable, Sendable {
        case history(HistoryQuery)
        /// What a device has missed: the messages after its `seq`, then the receipts after its `rev`.
        case catchUp(CatchUpQuery)
        case group(GroupQuery)
        case settings(by: UserID)
        /// The group's incoming webhooks.
        case hooks(by: UserID)
        /// The call in progress.
        case call(by: UserID)
    }

    package enum Write: Hashable, Sendable {
        case send(SendRequest)
        case receipt(ReceiptRequest)
        case group(GroupRequest)
        case disappearing(DisappearingRequest)
        case typing(TypingRequest)
        case call(CallRequest)
        case hook(HookChange, by: UserID)
        case clear(ClearRequest)
        case eraseMember(EraseMemberRequest)
    }
}

package enum MessageRequest: Hashable, Sendable {
    case read(Read)
    case write(Write)

    package enum Read: Hashable, Sendable {
        case info(InfoQuery)
        /// The conversation of a message that the user may see. Needs `FeatureLevel.boundedWork`.
        case conversation(by: UserID)
    }

    package enum Write: Hashable, Sendable {
        case receipt(ReceiptRequest)
        case change(MessageChangeRequest)
    }
}

/// Operations whose request names the conversation or the message.
extension Operation {
    package static func send(_ request: SendRequest) -> Operation {
        .conversation(.conversation(of: request.sender, with: request.recipient), .write(.send(request)))
    }

    package static func receipt(_ request: ReceiptRequest) -> Operation {
        switch request.target {
        case .upTo(let conversation, _): .conversation(conversation, .write(.receipt(request)))
        case .message(let message): .message(message, .write(.receipt(request)))
        }
    }

    package static func history(_ query: HistoryQuery) -> Operation {
        .conversation(query.conversation, .read(.history(query)))
    }

    package static func catchUp(_ query: CatchUpQuery) -> Operation {
        .conversation(query.conversation, .read(.catchUp(query)))
    }

    package static func group(_ request: GroupRequest) -> Operation {
        .conversation(request.group, .write(.group(request)))
    }

    package static func groupQuery(_ query: GroupQuery) -> Operation {
        .conversation(query.group, .read(.group(query)))
    }

    package static func setDisappearing(_ request: DisappearingRequest) -> Operation {
        .conversation(request.conversation, .write(.disappearing(request)))
    }

    package static func typing(_ request: TypingRequest) -> Operation {
        .conversation(request.conversation, .write(.typing(request)))
    }

    package static func clear(_ request: ClearRequest) -> Operation {
        .conversation(request.conversation, .write(.clear(request)))
    }

    package static func eraseMember(_ request: EraseMemberRequest) -> Operation {
        .conversation(request.conversation, .write(.eraseMember(request)))
    }

    package static func messageInfo(_ query: InfoQuery) -> Operation {
        .message(query.message, .read(.info(query)))
    }

    package static func changeMessage(_ request: MessageChangeRequest) -> Operation {
        .message(request.message, .write(.change(request)))
    }
}
