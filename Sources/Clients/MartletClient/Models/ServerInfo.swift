/// What a cluster tells clients before they sign in.
public struct ServerInfo: Codable, Hashable, Sendable {
    /// The sign-up modes.
    public enum SignUp: String, Codable, Hashable, Sendable {
        /// There are no built-in accounts.
        case off
        /// Sign-up needs an invite code.
        case invite
        /// Anyone can sign up.
        case open
    }

    /// The identity provider.
    public struct SingleSignOn: Codable, Hashable, Sendable {
        /// Where a browser starts to sign in.
        public var url: String
        /// The provider's name, for a button.
        public var label: String?

        /// Creates a value from its parts.
        public init(url: String, label: String? = nil) {
            self.url = url
            self.label = label
        }
    }

    /// The state of end-to-end encryption.
    public struct Encryption: Codable, Hashable, Sendable {
        /// Whether clients should encrypt new conversations.
        public var isDefault: Bool

        /// Creates a value from its parts.
        public init(isDefault: Bool = false) {
            self.isDefault = isDefault
        }

        /// Decodes the JSON of the API.
        public init(from decoder: any Decoder) throws {
            let fields = try decoder.container(keyedBy: CodingKeys.self)
            isDefault = try fields[.isDefault, default: false]
        }

        private enum CodingKeys: String, CodingKey {
            case isDefault = "default"
        }
    }

    /// What the cluster offers for calls.
    public struct Calls: Codable, Hashable, Sendable {
        /// How many people can take part in one call.
        public var seatsMax: Int
        /// Whether a TURN server is configured.
        public var hasRelay: Bool

        private enum CodingKeys: String, CodingKey {
            case seatsMax = "seats_max"
            case hasRelay = "relay"
        }
    }

    /// The cluster's name.
    public var name: String
    /// The version of the node that responded.
    public var version: String
    /// Who may create an account.
    public var signUp: SignUp
    /// Whether message search is on.
    public var hasSearch: Bool
    /// The addresses of the nodes that accept clients.
    public var nodes: [String]
    /// Present if an identity provider is configured.
    public var singleSignOn: SingleSignOn?
    /// Present if the cluster delivers MLS messages.
    public var encryption: Encryption?
    /// The `applicationServerKey` of a Web Push subscription.
    public var webPushKey: String?
    /// The cluster's limits, by their names in the API.
    public var limits: [String: Int64]
    /// Present if calls are on.
    public var calls: Calls?
    /// Whether people can change their own name, and their username once they have one.
    public var allowsSelfRename = true
    /// Whether people can delete their own account.
    public var allowsSelfErase = true

    /// Creates a value from its parts.
    public init(
        name: String, version: String, signUp: SignUp, hasSearch: Bool = false, nodes: [String] = [],
        singleSignOn: SingleSignOn? = nil, encryption: Encryption? = nil, webPushKey: String? = nil,
        limits: [String: Int64] = [:]
    ) {
        self.name = name
        self.version = version
        self.signUp = signUp
        self.hasSearch = hasSearch
        self.nodes = nodes
        self.singleSignOn = singleSignOn
        self.encryption = encryption
        self.webPushKey = webPushKey
        self.limits = limits
    }

    /// Decodes the JSON of the API.
    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        name = try fields[.name]
        version = try fields[.version]
        signUp = try fields[.signUp]
        hasSearch = try fields[.hasSearch, default: false]
        nodes = try fields[.nodes, default: []]
        singleSignOn = try fields[.singleSignOn, default: nil]
        encryption = try fields[.encryption, default: nil]
        webPushKey = try fields[.webPushKey, default: nil]
        limits = try fields[.limits, default: [:]]
        calls = try fields[.calls, default: nil]
        allowsSelfRename = try fields[.allowsSelfRename, default: true]
        allowsSelfErase = try fields[.allowsSelfErase, default: true]
    }

    private enum CodingKeys: String, CodingKey {
        case name, version, nodes, encryption, limits, calls
        case signUp = "sign_up"
        case hasSearch = "search"
        case singleSignOn = "oidc"
        case webPushKey = "webpush_key"
        case allowsSelfRename = "self_rename"
        case allowsSelfErase = "self_erase"
    }
}
