import Chat
import Codec
import Foundation
import Logging
import Model
import NIOConcurrencyHelpers
import NIOCore
import NodeConfig
import Observability
import Push
import Vocabulary

/// Sends notifications for the partitions that this node leads: reads the messages, contacts the push providers, and
/// returns each result to its partition. The partitions' machines limit how many jobs run at once.
package final class PushService: Sendable {
    private let senders: PushSenders
    private let clusterAccess: NodeClusterAccess
    private let loop: any EventLoop
    private let metrics: NodeMetrics
    private let logger: Logger
    private let jobs: AsyncStream<Order>.Continuation
    private let worker: Task<Void, Never>

    private typealias Order = (job: PushJob, answer: @Sendable (PushJobResult) -> Void)

    /// The most messages of a conversation in one job. Further messages follow in the next one.
    private static let messagesMax = 20

    package init(
        senders: PushSenders, clusterAccess: NodeClusterAccess, loop: any EventLoop, metrics: NodeMetrics,
        logger: Logger
    ) {
        self.senders = senders
        self.clusterAccess = clusterAccess
        self.loop = loop
        self.metrics = metrics
        self.logger = logger
        let (orders, jobs) = AsyncStream<Order>.makeStream()
        self.jobs = jobs
        let runner = Runner(
            senders: senders, clusterAccess: clusterAccess, loop: loop, metrics: metrics, logger: logger)
        worker = Task {
            await withDiscardingTaskGroup { group in
                for await order in orders {
                    group.addTask { order.answer(await runner.run(order.job)) }
                }
            }
        }
    }

    /// The public key that browsers need to subscribe to Web Push.
    package var webPushKey: String? { senders.webPushKey }

    package func take(_ job: PushJob, answer: @escaping @Sendable (PushJobResult) -> Void) {
        jobs.yield((job, answer))
    }

    package func send(_ notification: PushNotification, to target: PushTarget) async -> PushOutcome {
        await senders.send(notification, to: target)
    }

    package func stop() async {
        jobs.finish()
        worker.cancel()
        await senders.shutdown()
    }

    private struct Runner: Sendable {
        let senders: PushSenders
        let clusterAccess: NodeClusterAccess
        let loop: any EventLoop
        let metrics: NodeMetrics
        let logger: Logger
        let retriesLoggedAt = NIOLockedValueBox<[PushProvider: ContinuousClock.Instant]>([:])

        func run(_ job: PushJob) async -> PushJobResult {
            if job.isClear || job.retraction != nil { return await clear(job) }
            if let call = job.call { return await send(call, job) }
            var job = job
            guard let page = await messages(of: job) else { return again(job) }
            if let question = job.sightsToAsk(for: page.messages),
                !job.take(await ask(question), for: page.messages)
            {
                return again(job)
            }
            job.names = await names(of: job.senders(of: page.messages))
            let through = job.through(page)
            var endings: [DeviceID: (PushJobResult.Ending, Seq)] = [:]
            for device in job.devices {
                let planned = job.notifications(for: device, of: page.messages)
                endings[device.id] = await send(planned, to: device, of: job)
            }
            return result(job, through: through) { endings[$0.id] ?? (.done, .zero) }
        }

        private func send(
            _ planned: [PlannedNotification], to device: PushJob.Device, of job: PushJob
        ) async -> (PushJobResult.Ending, Seq) {
            var told = Seq.zero
            for notification in planned {
                var push = PushNotification(
                    id: notification.id, kind: job.isReaction ? .reaction : .message,
                    alert: notification.isSilent
                        ? nil : .init(title: notification.title, body: notification.body),
                    badge: job.isReaction ? nil : job.badge, conversation: job.key.conversation,
                    message: notification.message, seq: notification.seq)
                (push.reactor, push.emoji) = (notification.reactor, notification.emoji)
                switch await attempt(push, device) {
                case .done: told = notification.seq
                case let ending: return (ending, told)
                }
            }
            return (.done, told)
        }

        private func attempt(
            _ push: PushNotification, _ device: PushJob.Device
        ) async -> PushJobResult.Ending {
            guard clusterAccess.knowsItsCluster else { return .retry(afterMilliseconds: nil) }
            if clusterAccess.isRehearsal { return .done }
            let target = PushTarget(device.registration.target)
            let outcome = await senders.send(push, to: target)
            metrics.pushes.add("\(target.provider.rawValue) \(outcome.word)")
            switch outcome {
            case .delivered: return .done
            case .dead(let reason):
                log("push registration is no longer valid; removing it", target, reason)
                return .dead
            case .retry(let reason, let wait):
                if isRetryLogged(target.provider) {
                    log("push notification failed; will retry", target, reason)
                }
                return .retry(afterMilliseconds: wait)
            case .failed(let reason):
                // Another attempt would fail, too, and delay later notifications.
                log("push provider rejected a notification; not retrying", target, reason)
                return .done
            }
        }

        /// Contacts the providers concurrently, so that a slow one does not delay the ring on other devices.
        private func send(_ call: CallPush, _ job: PushJob) async -> PushJobResult {
            let title = await names(of: [call.caller])[call.caller] ?? call.caller.text
            let endings = await withTaskGroup(of: (DeviceID, PushJobResult.Ending).self) { group in
                for device in job.devices {
                    guard call.text != nil || PushTarget(device.registration.target).acceptsClears else {
                        continue
                    }
                    let text = device.registration.content == .silent ? nil : call.text
                    var push = PushNotification(
                        id: PushJob.id(device.id, of: job.key.user, call.message), kind: .call,
                        alert: text.map { .init(title: title, body: $0) }, badge: nil,
                        conversation: job.key.conversation, message: call.message, seq: job.through)
                    push.call = .init(
                        id: call.id.text, caller: call.caller, hasVideo: call.hasVideo,
                        state: call.state.rawValue)
                    push.lifetimeSeconds = call.lifetimeSeconds
                    group.addTask { [push] in (device.id, await attempt(push, device)) }
                }
                var endings: [DeviceID: PushJobResult.Ending] = [:]
                for await (device, ending) in group { endings[device] = ending }
                return endings
            }
            var result = result(job, through: job.through) { (endings[$0.id] ?? .done, .zero) }
            result.isCall = true
            return result
        }

        private func clear(_ job: PushJob) async -> PushJobResult {
            var endings: [DeviceID: PushJobResult.Ending] = [:]
            for device in job.devices where PushTarget(device.registration.target).acceptsClears {
                let message = MessageID(hash60: 0, seq: job.through)
                var push = PushNotification(
                    id: job.clearID(for: device.id), kind: .clear, alert: nil, badge: job.badge,
                    conversation: job.key.conversation, message: message, seq: job.through)
                if let retraction = job.retraction {
                    // Earlier service workers display every unknown type. To them, this clears no message.
                    (push.seq, push.badge) = (.zero, nil)
                    push.change = .init(seq: job.through, kind: retraction.rawValue)
                }
                endings[device.id] = await attempt(push, device)
            }
            return result(job, through: job.through) { (endings[$0.id] ?? .done, .zero) }
        }

        private func messages(of job: PushJob) async -> HistoryPage? {
            let query = HistoryQuery(
                conversation: job.key.conversation, user: job.key.user, bound: job.after, order: .ascending,
                limit: job.isReaction ? 1 : PushService.messagesMax)
            switch await ask(.history(query)) {
            case .history(let page): return page
            // The user has been removed from the conversation, so there is nothing to notify it of.
            case .refused(let refusal) where [.notMember, .notFound, .gone].contains(refusal.code):
                return HistoryPage(messages: [], hasMore: false, newest: .zero)
            default: return nil
            }
        }

        private func names(of users: [UserID]) async -> [UserID: String] {
            let profiles = PeopleRequest.profiles(users, mayLack: true)
            guard !users.isEmpty, case .people(let people) = await ask(.batch(nil, .read(.people(profiles))))
            else { return [:] }
            return Dictionary(people.map { ($0.user, $0.name) }) { first, _ in first }
        }

        private func ask(_ operation: Model.Operation) async -> OperationResult {
            await withCheckedContinuation { continuation in
                clusterAccess.perform(operation, on: loop) { continuation.resume(returning: $0) }
            }
        }

        private func again(_ job: PushJob) -> PushJobResult {
            result(job, through: job.through) { _ in (.retry(afterMilliseconds: nil), .zero) }
        }

        private func result(
            _ job: PushJob, through: Seq,
            _ ending: (PushJob.Device) -> (PushJobResult.Ending, Seq)
        ) -> PushJobResult {
            PushJobResult(
                key: job.key, through: through, isClear: job.isClear, isUpdate: job.isUpdate,
                devices: job.devices.map { device in
                    let (ending, told) = ending(device)
                    return PushJobResult.Device(
                        id: device.id, registeredAt: device.registration.registeredAt, ending: ending,
                        told: told)
                })
        }

        /// During an outage every attempt fails, so each provider gets one line in ten seconds.
        private func isRetryLogged(_ provider: PushProvider) -> Bool {
            retriesLoggedAt.withLockedValue { times in
                if let last = times[provider], last.duration(to: .now) < .seconds(10) { return false }
                times[provider] = .now
                return true
            }
        }

        private func log(_ text: Logger.Message, _ target: PushTarget, _ reason: String) {
            logger.notice(
                text, metadata: ["push.provider": "\(target.provider.rawValue)", "error": "\(reason)"])
        }
    }
}

extension PushTarget {
    package init(_ target: PushRegistration.Target) {
        switch target {
        case .apns(let token, let topic, let isSandbox):
            self = .apns(token: token, topic: topic, isSandbox: isSandbox)
        case .fcm(let token): self = .fcm(token: token)
        case .webpush(let endpoint, let p256dh, let auth):
            self = .webPush(
                endpoint: endpoint, p256dh: Base64.url(p256dh), auth: Base64.url(auth))
        case .webhook(let url, let secret): self = .webhook(url: url, secret: secret)
        }
    }
}

extension PushSettings {
    /// Uses the configuration and the files that it names; `nil` if no provider is configured.
    package init?(_ section: PushSection, _ secrets: PushSecrets) {
        guard section.isEnabled else { return nil }
        self.init(
            trustedCertificates: secrets.trustedCertificates, lifetimeSeconds: section.lifetimeSeconds)
        if let given = section.apns, let key = secrets.apnsKey {
            var settings = APNs(key: key, keyID: given.keyID, teamID: given.teamID, topic: given.topic)
            if let url = given.url { settings.url = url }
            if let url = given.sandboxURL { settings.sandboxURL = url }
            apns = settings
        }
        if let given = section.fcm, let account = secrets.fcmAccount {
            var settings = FCM(serviceAccount: account)
            if let url = given.url { settings.url = url }
            fcm = settings
        }
        if let given = section.webPush, let key = secrets.webPushKey {
            webPush = WebPush(key: key, subject: given.subject, hosts: given.hosts ?? WebPush.knownHosts)
        }
        if let given = section.webhook, let secret = secrets.webhookSecret {
            webhook = Webhook(hosts: given.hosts, secret: secret)
        }
    }
}

extension PushMachine.Rules {
    package init(_ section: PushSection) {
        self.init(
            isEnabled: section.isEnabled, graceMilliseconds: section.graceMilliseconds,
            lifetimeMilliseconds: UInt64(section.lifetimeSeconds) * 1_000)
    }
}
