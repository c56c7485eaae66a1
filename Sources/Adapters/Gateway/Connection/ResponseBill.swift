import ClientSession
import GatewayCore
import Model
import NIOCore
import NIOHTTP1
import NodeConfig
import Vocabulary

/// Charges for the responses that no other limit counts: refusals, and responses that need no token (rule B4).
///
/// Bytes that are only sent or discarded cost one work unit for each 64 KiB.
/// A client that is over budget still gets its response, but after a pause. Refusing it would save no work.
struct ResponseBill {
    private let payer: Pacing.Payer
    private let requestUnits: Int
    /// Whether a successful response is charged too.
    private let coversSuccess: Bool
    /// A file of the web chat, or a preflight. It costs only a lookup, and one browser asks for hundreds at once.
    private let isStatic: Bool
    private static let staticResponsesPerUnit = 16

    /// `nil` for a backend, which has no limits.
    init?(_ request: IncomingRequest, address: @autoclosure () -> IPAddress?) {
        requestUnits = ClientSession.cost(ofBytes: request.body?.readableBytes ?? 0) + request.bytes >> 16
        isStatic = request.head.method == .OPTIONS || !request.head.uri.hasPrefix("/v1/")
        switch request.purpose {
        case .caller(let caller, _) where caller.isServer: return nil
        case .caller(let caller, _): (payer, coversSuccess) = (.refusals(caller.user), false)
        case .session, .media: (payer, coversSuccess) = (.address(address()), false)
        case .anonymous, .decided: (payer, coversSuccess) = (.address(address()), true)
        }
    }

    /// Returns the milliseconds for which to hold the response.
    func charge(for response: GatewayResponse, services: SharedServices) -> UInt64 {
        // An event stream is refused with status 200.
        let isLimited = response.status == 429 || response.refusalCode == .rateLimited
        let isRefused = isLimited || (400..<500).contains(response.status)
        // Whatever creates an account, a session or a link has a limit of its own.
        guard isRefused || coversSuccess && response.status != 201 else { return 0 }
        let unitRows = services.limits.sizes.rowsPerWorkUnit
        var rows = requestUnits * unitRows + (response.body.readableBytes * unitRows) >> 16
        if isStatic, response.status < 400 { rows -= unitRows - unitRows / Self.staticResponsesPerUnit }
        // This client has used up another budget already.
        if isLimited { rows += 3 * unitRows }
        // A token that was signed out must not spend its user's budget.
        let payer =
            if case .refusals = payer, response.status == 401 { Pacing.Payer.address(nil) } else { payer }
        return services.pacing.charge(rows: rows, to: payer)
    }
}
