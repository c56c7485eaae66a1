import Model
import Vocabulary

/// Before a message with files is sent, the partition of the files' owner records which message uses them. So the
/// files are not deleted, and no second message can use them.
extension NodeHost {
    /// Accepts a send. It is forwarded once its files are claimed, and after all earlier sends to the same
    /// recipient (guarantee G5).
    mutating func acceptSend(_ request: SendRequest, operationID: UInt64, now: Tick, view: some HostView) {
        let isWaiting = waitingForFiles[request.recipient] != nil
        guard !request.media.isEmpty || isWaiting else {
            return send(request, operationID: operationID, now: now, view: view)
        }
        waitingForFiles[request.recipient, default: []].append((operationID, request))
        if !isWaiting { claimNextFiles(for: request.recipient, now: now, view: view) }
    }

    private mutating func claimNextFiles(for recipient: Recipient, now: Tick, view: some HostView) {
        while let first = waitingForFiles[recipient]?.first {
            guard first.request.media.isEmpty else {
                let claim = MediaChange.claim(
                    first.request.media, by: first.request.sender, for: first.request.mediaMessage)
                return submit(
                    .media(.owner(first.request.sender), .write(claim)),
                    then: .filesClaimed(recipient: recipient), now: now, view: view)
            }
            sendNext(to: recipient, now: now, view: view)
        }
        waitingForFiles[recipient] = nil
    }

    /// Forwards the first queued send under a new ID, because later operations may have been sent meanwhile.
    private mutating func sendNext(
        to recipient: Recipient, claim: UInt64? = nil, now: Tick, view: some HostView
    ) {
        guard var next = waitingForFiles[recipient]?.removeFirst() else { return }
        next.request.claim = claim
        let number = nextOperationID()
        setContinuation(
            of: number,
            to: claim == nil
                ? .complete(operationID: next.operationID)
                : .sentWithFiles(request: next.request, operationID: next.operationID))
        send(next.request, operationID: number, now: now, view: view)
    }

    mutating func handleFileClaim(
        for recipient: Recipient, result: OperationResponse, now: Tick, view: some HostView
    ) {
        switch result {
        case .media(.claimed(let number)): sendNext(to: recipient, claim: number, now: now, view: view)
        // This may be the retry of a stored message whose files are gone. Forward it, so that it gets the
        // first result.
        case .refused(let refusal) where refusal.code == .mediaUnknown:
            sendNext(to: recipient, now: now, view: view)
        default:
            guard let first = waitingForFiles[recipient]?.removeFirst() else { return }
            refuse(first.request, operationID: first.operationID, with: result.asRefusal, now: now)
        }
        claimNextFiles(for: recipient, now: now, view: view)
    }

    /// Completes the send of a message with files. After a definite refusal, it asks the conversation to void
    /// the claim, so that other messages can use the files.
    mutating func completeSendWithFiles(
        _ request: SendRequest, result: OperationResponse, operationID: UInt64, now: Tick,
        view: some HostView
    ) {
        out.append(.complete(operationID, result))
        guard result.isDefiniteRefusal, let claim = request.claim else { return }
        var message = request.mediaMessage
        message.claim = claim
        for media in request.media {
            submit(
                .media(
                    .conversation(message.conversation), .write(.void(media, message, by: request.sender))),
                then: .sendVoided(media: media, message: message, owner: request.sender), now: now, view: view
            )
        }
    }

    mutating func settleClaim(
        of media: MediaID, message: MediaMessage, owner: UserID, result: OperationResponse, now: Tick,
        view: some HostView
    ) {
        guard case .media(.isThere(let isThere)) = result else { return }
        let response = MediaChange.settle([media], by: owner, for: message, isThere: isThere)
        submit(.media(.owner(owner), .write(response)), then: .ignoreResponse, now: now, view: view)
    }
}

extension SendRequest {
    fileprivate var mediaMessage: MediaMessage {
        MediaMessage(
            conversation: .conversation(of: sender, with: recipient), clientMessageID: clientMessageID,
            claim: 0)
    }
}

extension OperationResponse {
    /// Whether repeating the send would fail again.
    fileprivate var isDefiniteRefusal: Bool {
        guard case .refused(let refusal) = self else { return false }
        return !refusal.code.isTemporary
    }
}
