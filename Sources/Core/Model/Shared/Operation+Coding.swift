import Codec
import Vocabulary

extension Operation {
    /// Does not include the partition, because the frame of a request names it.
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .conversation(_, .write(.send(let request))): writer.write(tag: 1, request)
        case .conversation(_, .write(.receipt(let request))), .message(_, .write(.receipt(let request))):
            writer.write(tag: 2, request)
        case .conversation(_, .read(.history(let query))): writer.write(tag: 3, query)
        case .conversation(_, .read(.catchUp(let query))): writer.write(tag: 4, query)
        case .conversation(_, .write(.group(let request))): writer.write(tag: 5, request)
        case .user(let user, .write(.ensure)): writer.write(tag: 10, user)
        case .batch(_, .read(.usersExist(let users))): writer.write(tag: 11, users)
        case .user(_, .read(.openSession(let request))):
            guard let start = request.cursor?.start else { return writer.write(tag: 12, request) }
            writer.write(tag: 213, request, start)
        case .message(let message, .read(.conversation(let user))): writer.write(tag: 214, message, user)
        case .user(let user, .write(.closeSession(let session))): writer.write(tag: 13, user, session)
        case .batch(_, .write(.refreshSessions(let sessions))): writer.write(tag: 14, sessions)
        case .user(_, .write(.deviceAcks(let acks))): writer.write(tag: 15, acks)
        case .user(_, .read(.conversations(let query))): writer.write(tag: 16, query)
        case .batch(_, .read(.presence(let viewer, let users))): writer.write(tag: 17, viewer, users)
        case .user(let user, .read(.devices)): writer.write(tag: 18, user)
        case .user(let user, .write(.confirmVersion(let session, let version))):
            writer.write(tag: 19, user, session, version)
        case .message(_, .write(.change(let request))): writer.write(tag: 40, request)
        case .message(_, .read(.info(let query))):
            if let page = query.page {
                writer.write(tag: 55, query, page)
            } else {
                writer.write(tag: 41, query)
            }
        case .conversation(_, .write(.disappearing(let request))): writer.write(tag: 42, request)
        case .conversation(let conversation, .read(.settings(let user))):
            writer.write(tag: 43, conversation, user)
        case .conversation(_, .read(.group(let query))): writer.write(tag: 60, query)
        case .batch(_, .read(.mayAdd(let actor, let users))): writer.write(tag: 61, actor, users)
        case .user(let user, .read(.privacy(let query))):
            writer.write(tag: 80)
            query.write(of: user, into: &writer)
        case .user(let user, .write(.privacy(let change))):
            writer.write(tag: 80)
            change.write(of: user, into: &writer)
        case .batch(_, .read(.presenceOf(let queries, let viewer))): writer.write(tag: 81, queries, viewer)
        case .batch(_, .write(.subscribePresence(let subscription))): writer.write(tag: 82, subscription)
        case .batch(_, .write(.watchPresence(let watches))): writer.write(tag: 83, watches)
        case .batch(_, .write(.memberFlags(let updates))): writer.write(tag: 84, updates)
        case .conversation(_, .write(.typing(let request))): writer.write(tag: 85, request)
        case .conversation(let group, .read(.hooks(let actor))): writer.write(tag: 160, group, actor)
        case .conversation(let group, .write(.hook(let change, let actor))):
            writer.write(tag: 161, group, change, actor)
        case .user(let user, .read(.account(let query))):
            writer.write(tag: 90, user)
            query.write(into: &writer)
        case .user(let user, .write(.account(let change))):
            writer.write(tag: 90, user)
            writer.write(tag: 0, change)
        case .user(let user, .write(.fetchKeys(let id, let person))):
            writer.write(tag: 90, user)
            writer.write(tag: 20, id, person)
        case .conversation(_, .write(.eraseMember(let request))):
            writer.write(tag: request.keepsImports ? 92 : 91, request)
        case .batch(let partition, .read(.people(let request))):
            writer.write(tag: 100)
            request.write(of: partition, into: &writer)
        case .user(_, .read(.link(let query))):
            writer.write(tag: 101, query.code)
            query.write(into: &writer)
        case .user(_, .write(.link(let change))):
            writer.write(tag: 101, change.code)
            change.write(into: &writer)
        case .admin(let request): writer.write(tag: 140, request)
        case .encryption(let request): writer.write(tag: 180, request)
        case .batch(_, .read(.list(let query))): writer.write(tag: 141, query)
        case .conversation(_, .write(.call(let request))): writer.write(tag: 200, request)
        case .conversation(let conversation, .read(.call(let user))):
            writer.write(tag: 201, conversation, user)
        case .conversation(_, .write(.clear(let request))): writer.write(tag: 220, request)
        case .media(let place, let request): writer.write(tag: 230, place, request)
        case .index(_, let command): writer.write(tag: 240, command)
        case .restore(_, let step): writer.write(tag: 241, step)
        }
    }

    /// Reads an operation for the leader of `partition`.
    package init(for partition: PartitionID, from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 1: self = try .send(reader.read())
        case 2: self = try .receipt(reader.read())
        case 3: self = try .history(reader.read())
        case 4: self = try .catchUp(reader.read())
        case 5: self = try .group(reader.read())
        case 10: self = try .user(reader.read(), .write(.ensure))
        case 11: self = try .batch(partition, .read(.usersExist(reader.read())))
        case 12: self = try .openSession(reader.read())
        case 213:
            var request: OpenSession = try reader.read()
            let start: SyncCursor.Start = try reader.read()
            request.cursor?.start = start
            self = .openSession(request)
        case 214: self = try .message(reader.read(), .read(.conversation(by: reader.read())))
        case 13: self = try .user(reader.read(), .write(.closeSession(reader.read())))
        case 14: self = try .batch(partition, .write(.refreshSessions(reader.read())))
        case 15:
            let acks: [DeviceAck] = try reader.read()
            guard let user = acks.first?.user else { throw .truncated }
            self = .user(user, .write(.deviceAcks(acks)))
        case 16: self = try .conversations(reader.read())
        case 17: self = try .batch(partition, .read(.presence(viewer: reader.read(), users: reader.read())))
        case 18: self = try .user(reader.read(), .read(.devices))
        case 19: self = try .user(reader.read(), .write(.confirmVersion(reader.read(), reader.read())))
        case 40: self = try .changeMessage(reader.read())
        case 41: self = try .messageInfo(reader.read())
        case 55:
            var query: InfoQuery = try reader.read()
            query.page = try reader.read() as InfoQuery.Page
            self = .messageInfo(query)
        case 42: self = try .setDisappearing(reader.read())
        case 43: self = try .conversation(reader.read(), .read(.settings(by: reader.read())))
        case 60: self = try .groupQuery(reader.read())
        case 61: self = try .batch(partition, .read(.mayAdd(actor: reader.read(), users: reader.read())))
        case 80: self = try Operation(ofPrivacy: &reader)
        case 81: self = try .batch(partition, .read(.presenceOf(reader.read(), viewer: reader.read())))
        case 82: self = try .batch(partition, .write(.subscribePresence(reader.read())))
        case 83: self = try .batch(partition, .write(.watchPresence(reader.read())))
        case 84: self = try .batch(partition, .write(.memberFlags(reader.read())))
        case 85: self = try .typing(reader.read())
        case 160: self = try .conversation(reader.read(), .read(.hooks(by: reader.read())))
        case 161: self = try .conversation(reader.read(), .write(.hook(reader.read(), by: reader.read())))
        case 90: self = try .user(reader.read(), UserRequest(ofAccount: &reader))
        case 91: self = try .eraseMember(reader.read())
        case 92:
            var step: EraseMemberRequest = try reader.read()
            step.keepsImports = true
            self = .eraseMember(step)
        case 100: self = try .batch(partition, .read(.people(PeopleRequest(from: &reader))))
        case 101: self = try Operation(ofLink: &reader)
        case 140: self = try .admin(reader.read())
        case 141: self = try .batch(partition, .read(.list(reader.read())))
        case 180: self = try .encryption(reader.read())
        case 200: self = try .call(reader.read())
        case 201: self = try .conversation(reader.read(), .read(.call(by: reader.read())))
        case 220: self = try .clear(reader.read())
        case 230: self = try .media(reader.read(), reader.read())
        case 240: self = try .index(partition, reader.read())
        case 241: self = try .restore(partition, reader.read())
        case let tag: throw .unknown(field: "operation", value: UInt64(tag))
        }
    }
}

extension OperationResponse: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .sent(let result): writer.write(tag: 1, result)
        case .ok: writer.write(tag: 2)
        case .history(let page): writer.write(tag: 3, page)
        case .caughtUp(let page): writer.write(tag: 4, page)
        case .group(let result): writer.write(tag: 5, result)
        case .usersExist(let flags): writer.write(tag: 6, flags)
        case .conversationID(let id): writer.write(tag: 214, id)
        case .opened(let opened) where opened.isOrdered:
            writer.write(tag: 213, opened, opened.hasMore, opened.kept)
            writer.write(opened.restore ?? .none)
            for missed in opened.missed { writer.write(missed.since) }
        // A separate tag keeps the usual encoding unchanged, since `kept` is set only after a restore from
        // backup.
        case .opened(let opened) where !opened.kept.isEmpty:
            writer.write(tag: 110, opened, opened.hasMore, opened.kept)
        case .opened(let opened): writer.write(tag: opened.hasMore ? 102 : 7, opened)
        case .unknownSessions(let keys): writer.write(tag: 8, keys)
        case .conversations(let page): writer.write(tag: 9, page)
        case .presence(let states): writer.write(tag: 10, states)
        case .refused(let refusal): writer.write(tag: 11, refusal)
        case .devices(let devices): writer.write(tag: 12, devices)
        case .messageChanged(let event): writer.write(tag: 40, event)
        case .messageInfo(let info): writer.write(tag: 41, info)
        case .conversationSettings(let settings): writer.write(tag: 43, settings)
        case .groupQueryResponse(let response): writer.write(tag: 60, response)
        case .hooks(let hooks): writer.write(tag: 160, hooks)
        case .mayAdd(let results): writer.write(tag: 61, results)
        case .privacy(let response): writer.write(tag: 80, response)
        case .account(let result): writer.write(tag: 90, result)
        case .people(let people): writer.write(tag: 100, people)
        case .link(let state): writer.write(tag: 101, state)
        case .admin(let result): writer.write(tag: 140, result)
        case .encryption(let result): writer.write(tag: 180, result)
        case .call(let call, let at): writer.write(tag: 200, call, at)
        case .media(let response): writer.write(tag: 230, response)
        case .incomplete: writer.write(tag: 240)
        case .restored(let progress):
            if let number = progress.number {
                writer.write(tag: 242, number)
            } else {
                writer.write(tag: 241, progress)
            }
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 1: self = try .sent(reader.read())
        case 2: self = .ok
        case 3: self = try .history(reader.read())
        case 4: self = try .caughtUp(reader.read())
        case 5: self = try .group(reader.read())
        case 6: self = try .usersExist(reader.read())
        case 7: self = try .opened(reader.read())
        case 213:
            var opened: SessionOpened = try reader.read()
            opened.hasMore = try reader.read()
            opened.kept = try reader.read()
            opened.restore = try reader.read(RestoreNumber.self)
            for place in opened.missed.indices { opened.missed[place].since = try reader.read() }
            self = .opened(opened)
        case 214: self = try .conversationID(reader.read())
        case 8: self = try .unknownSessions(reader.read())
        case 9: self = try .conversations(reader.read())
        case 10: self = try .presence(reader.read())
        case 11: self = try .refused(reader.read())
        case 12: self = try .devices(reader.read())
        case 40: self = try .messageChanged(reader.read())
        case 41: self = try .messageInfo(reader.read())
        case 43: self = try .conversationSettings(reader.read())
        case 60: self = try .groupQueryResponse(reader.read())
        case 160: self = try .hooks(reader.read())
        case 61: self = try .mayAdd(reader.read())
        case 80: self = try .privacy(reader.read())
        case 90: self = try .account(reader.read())
        case 100: self = try .people(reader.read())
        case 101: self = try .link(reader.read())
        case 102:
            var opened: SessionOpened = try reader.read()
            opened.hasMore = true
            self = .opened(opened)
        case 110:
            var opened: SessionOpened = try reader.read()
            opened.hasMore = try reader.read()
            opened.kept = try reader.read()
            self = .opened(opened)
        case 140: self = try .admin(reader.read())
        case 180: self = try .encryption(reader.read())
        case 200: self = try .call(reader.read(), at: reader.read())
        case 230: self = try .media(reader.read())
        case 240: self = .incomplete
        case 241: self = try .restored(reader.read())
        case 242: self = try .restored(RestoreProgress(number: reader.read()))
        case let tag: throw .unknown(field: "operation result", value: UInt64(tag))
        }
    }
}
