// swift-tools-version: 6.2
import PackageDescription

// Set by tools/build. Xcode compiles dependencies with -suppress-warnings, which conflicts with warnings as errors.
let warnings: [SwiftSetting] =
    Context.environment["MARTLET_WARNINGS_AS_ERRORS"] == "1" ? [.treatAllWarnings(as: .error)] : []

// One build serves tools/cluster, the tests, the simulator and the fuzzer. Its modules can be imported with @testable,
// and it contains the planted bugs, which only the simulator can enable. The packaged program has neither.
let isDevelopment = Context.environment["MARTLET_BUILD"] == "development"
let development: [SwiftSetting] =
    isDevelopment ? [.unsafeFlags(["-enable-testing"]), .define("MUTANTS")] : []

// One settings array for every target of this package.
let strict: [SwiftSetting] =
    [.swiftLanguageMode(.v6)] + warnings + development + [
        .enableUpcomingFeature("ExistentialAny"),
        .enableUpcomingFeature("MemberImportVisibility"),
    ]

let nio: [Target.Dependency] = [
    .product(name: "NIOCore", package: "swift-nio"),
    .product(name: "NIOPosix", package: "swift-nio"),
    .product(name: "NIOConcurrencyHelpers", package: "swift-nio"),
]
let nioHTTP: [Target.Dependency] = [
    .product(name: "NIOHTTP1", package: "swift-nio"),
    .product(name: "NIOWebSocket", package: "swift-nio"),
]
let hummingbird: [Target.Dependency] = [
    .product(name: "Hummingbird", package: "hummingbird"),
    .product(name: "HummingbirdCore", package: "hummingbird"),
    .product(name: "HTTPTypes", package: "swift-http-types"),
]
let wire: [Target.Dependency] = ["Codec", "Model", "ClientProtocol", "PeerProtocol", "PeerFrames"]
let ssl: Target.Dependency = .product(name: "NIOSSL", package: "swift-nio-ssl")
let httpClient: Target.Dependency = .product(name: "AsyncHTTPClient", package: "async-http-client")
let crypto: Target.Dependency = .product(name: "Crypto", package: "swift-crypto")
let log: Target.Dependency = .product(name: "Logging", package: "swift-log")
let arguments: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")
let jwt: Target.Dependency = .product(name: "JWTKit", package: "jwt-kit")
let heap: Target.Dependency = .product(name: "HeapModule", package: "swift-collections")
let lifecycle: Target.Dependency = .product(name: "ServiceLifecycle", package: "swift-service-lifecycle")

let routes: [Target.Dependency] =
    ["Vocabulary", "Codec", "Sealing", "Model", "Requests", "ClientProtocol", "NodeConfig", log] + nio
    + nioHTTP + hummingbird
let fetching: [Target.Dependency] = [
    ssl, httpClient, crypto, .product(name: "CryptoExtras", package: "swift-crypto"),
]
let gateway: [Target.Dependency] = ["Requests", "GatewayCore", "Accounts", "Imports", "Previews", "Gateway"]

/// A target in `Sources/path`, named after its folder.
func target(_ path: String, _ dependencies: [Target.Dependency], exclude: [String] = []) -> Target {
    .target(
        name: String(path.split(separator: "/").last ?? ""), dependencies: dependencies,
        path: "Sources/" + path, exclude: exclude, swiftSettings: strict)
}

/// A target on the path of a message. That path crosses many targets, so their generic code is specialized and inlined
/// across them. From tools version 6.2 on, others can depend on a package with unsafe flags.
func hot(_ path: String, _ dependencies: [Target.Dependency], exclude: [String] = []) -> Target {
    let hot = target(path, dependencies, exclude: exclude)
    hot.swiftSettings =
        strict + [.unsafeFlags(["-cross-module-optimization"], .when(configuration: .release))]
    return hot
}

/// A hot target whose generic code other targets use. `-cross-module-optimization` skips `package` declarations unless
/// the build is for testing, so the packaged program would run the codec and the partitions as unspecialized generics.
/// tools/packaging/check-constants guards against a compiler bug in this mode.
func generic(_ path: String, _ dependencies: [Target.Dependency]) -> Target {
    let generic = hot(path, dependencies)
    if Context.environment["MARTLET_BUILD"] == "package" {
        generic.swiftSettings = strict + [.unsafeFlags(["-enable-cmo-everything"])]
        // Each such module exports its copy of the standard library's specializations. The development build still
        // rejects real duplicates.
        generic.linkerSettings = [.unsafeFlags(["-Xlinker", "--allow-multiple-definition"])]
    }
    return generic
}

/// A target that no message passes through, in a node or in the load generator. The development build compiles it
/// without optimization. Every other release build, such as the package or an app's build of the SDK, optimizes it.
func cold(_ path: String, _ dependencies: [Target.Dependency]) -> Target {
    let cold = target(path, dependencies)
    if isDevelopment { cold.swiftSettings = strict + [.unsafeFlags(["-Onone"])] }
    return cold
}

/// Only Apple's systems need the manifest. On Linux, a resource would put a bundle beside the program.
func withPrivacyManifest(_ target: Target) -> Target {
    #if canImport(Darwin)
    target.resources = [.copy("PrivacyInfo.xcprivacy")]
    #else
    target.exclude = ["PrivacyInfo.xcprivacy"]
    #endif
    return target
}

/// With the Swift runtime linked in, a message costs about 5 % less CPU, because nearly a quarter of the time is spent
/// there. The installed program is linked that way, too (tools/packaging/link).
let linkedIn: [LinkerSetting] = [
    .unsafeFlags(
        [
            "-static-stdlib", "-lCoreFoundation", "-l_FoundationICU", "-l_FoundationCShims",
            "-l_FoundationCollections",
        ], .when(platforms: [.linux], configuration: .release))
]

// Optimizing the tests themselves takes longer than it saves: the code they test is optimized.
let tested: [SwiftSetting] = strict + [.unsafeFlags(["-Onone"])]

/// A program that sees only the SDK's public API, as one in another package would.
func sdkUser(_ path: String, _ dependencies: [Target.Dependency] = []) -> Target {
    .executableTarget(
        name: String(path.split(separator: "/").last ?? ""), dependencies: ["MartletClient"] + dependencies,
        path: path, packageAccess: false, swiftSettings: isDevelopment ? tested : strict)
}

func tests(_ name: String, _ dependencies: [Target.Dependency]) -> Target {
    .testTarget(name: name, dependencies: dependencies, swiftSettings: tested)
}

let package = Package(
    name: "martlet",
    platforms: [.iOS(.v18), .macOS(.v15)],
    products: [
        .executable(name: "martlet", targets: ["martlet"]),
        .executable(name: "martlet-simulate", targets: ["martlet-simulate"]),
        .library(name: "MartletClient", targets: ["MartletClient"]),
    ],
    // Enable at most one trait of each. SwiftPM orders traits at random, and compiles again when the order changes.
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
        .package(url: "https://github.com/apple/swift-http-types", from: "1.8.0"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(
            url: "https://github.com/apple/swift-configuration", from: "1.4.0",
            traits: []),
        .package(url: "https://github.com/jpsim/Yams", from: "6.2.2"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
        .package(
            url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1",
            traits: ["FullFoundation"]),
        .package(url: "https://github.com/vapor/jwt-kit", from: "5.7.1"),
        .package(url: "https://github.com/swift-server/async-http-client", from: "1.37.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.6"),
        .package(url: "https://github.com/apple/swift-nio-http2", from: "1.46.0"),
        .package(url: "https://github.com/apple/swift-crypto", from: "4.5.2"),
        .package(url: "https://github.com/apple/swift-certificates", from: "1.21.1"),
        .package(url: "https://github.com/apple/swift-asn1", from: "1.7.4"),
        .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
        .package(url: "https://github.com/HdrHistogram/hdrhistogram-swift", from: "0.2.0"),
    ],
    targets: [
        // System: C libraries and shims.
        .systemLibrary(
            name: "COpenSSL", path: "Sources/System/COpenSSL", pkgConfig: "libcrypto",
            providers: [.apt(["libssl-dev"])]),
        .systemLibrary(
            name: "CLZ4", path: "Sources/System/CLZ4", pkgConfig: "liblz4", providers: [.apt(["liblz4-dev"])]),
        .systemLibrary(
            name: "CSQLite", path: "Sources/System/CSQLite", pkgConfig: "sqlite3",
            providers: [.apt(["libsqlite3-dev"])]),
        .systemLibrary(name: "CCRC32C", path: "Sources/System/CCRC32C"),
        .systemLibrary(
            name: "CRocksDB", path: "Sources/System/CRocksDB", providers: [.apt(["librocksdb-dev"])]),
        .target(name: "CAPIDocuments", path: "Sources/System/CAPIDocuments"),
        .target(
            name: "CDecompression", path: "Sources/System/CDecompression",
            linkerSettings: [.linkedLibrary("z"), .linkedLibrary("brotlidec")]),
        .target(name: "CRocksExtensions", path: "Sources/System/CRocksExtensions"),

        // The web chat's files. The plugin bundles them and compiles them in.
        .plugin(name: "BundlePages", capability: .buildTool(), path: "tools/BundlePages"),
        // The target spans Sources/WebChat and Sources/Web, because SwiftPM notices a new file only inside a target.
        .target(
            name: "WebChat", dependencies: ["CDecompression"], path: "Sources",
            exclude: ["Adapters", "Clients", "Commands", "Core", "Machines", "Node", "NodeCore", "System"],
            swiftSettings: strict,
            plugins: ["BundlePages"]),

        // Core: types, schemas and pure functions; no decisions.
        generic("Core/Vocabulary", []),
        generic("Core/Codec", ["Vocabulary"]),
        hot("Core/Sealing", ["COpenSSL", "Vocabulary", "Codec"]),
        hot("Core/Model", ["Vocabulary", "Codec", "Sealing"]),
        target("Core/Requests", ["Vocabulary", "Model"]),
        hot("Core/ClientProtocol", ["Vocabulary", "Codec", "Sealing", "Model", "Requests"]),
        generic("Core/PeerProtocol", ["Vocabulary", "Codec"]),
        hot("Core/PeerFrames", ["Vocabulary", "Codec", "Model", "PeerProtocol"]),

        // Machines: decisions. No I/O, clock, randomness or actors.
        target("Machines/Membership", ["Vocabulary", "Codec", "PeerProtocol"]),
        hot("Machines/Placement", ["Vocabulary"]),
        hot("Machines/Consensus", ["Vocabulary", "Codec", "PeerProtocol", "Placement"]),
        generic(
            "Machines/Chat",
            ["Vocabulary", "Codec", "Sealing", "Model", "PeerProtocol", "PeerFrames", "Placement", heap]),
        target("Machines/Health", ["Vocabulary", "Codec", "Consensus"]),
        cold("Machines/Operations", ["Vocabulary", "PeerProtocol", "Placement", "Consensus"]),
        hot("Machines/Snapshots", ["Vocabulary", "PeerProtocol"]),
        generic(
            "Machines/Shard",
            [
                "Vocabulary", "Consensus", "Chat", "Health", "Snapshots", "Codec", "Model", "PeerProtocol",
                "PeerFrames",
            ]),
        cold("Machines/Registration", ["Vocabulary", "Codec", "Sealing", "Model", "Requests"]),
        hot("Machines/ClientSession", ["Vocabulary", "Model", "ClientProtocol"]),

        // Adapters: disks, sockets, files.
        hot(
            "Adapters/Storage",
            ["Vocabulary", "Codec", "Sealing", "PeerProtocol", "Snapshots", "CLZ4", "CCRC32C"]),
        hot(
            "Adapters/RocksStorage",
            ["Vocabulary", "PeerProtocol", "Storage", "CRocksDB", "CRocksExtensions"]),
        hot("Adapters/SearchIndex", ["Vocabulary", "Codec", "Model", "Chat", "CSQLite"]),
        hot("Adapters/Observability", ["Vocabulary", log]),
        cold(
            "Adapters/NodeConfig",
            [
                "Vocabulary", .product(name: "Configuration", package: "swift-configuration"),
                .product(name: "Yams", package: "Yams"),
            ]),
        target("Adapters/TextEncoding", []),
        target("Adapters/SocketErrors", [ssl] + nio + nioHTTP),
        target("Adapters/Outbound", ["NodeConfig", "SocketErrors", ssl, httpClient] + nio),
        target("Adapters/PortSecurity", ["NodeConfig", ssl] + nio),
        hot(
            "Adapters/PeerTransport",
            [
                "Vocabulary", "Codec", "Sealing", "Model", "PeerProtocol", "PeerFrames", "Observability",
                "PortSecurity", log,
            ] + nio),
        cold(
            "Adapters/Joining",
            [
                "Codec", "NodeConfig", "PeerTransport", "SocketErrors", ssl, crypto,
                .product(name: "X509", package: "swift-certificates"),
                .product(name: "SwiftASN1", package: "swift-asn1"),
            ] + nio),
        // The client port: what all routes share, then its subjects, then the server.
        hot("Adapters/GatewayCore", routes + ["ClientSession", "SocketErrors", "Outbound", jwt] + fetching),
        cold(
            "Adapters/Accounts",
            routes + ["GatewayCore", "Registration", "SocketErrors", "Outbound", jwt] + fetching),
        cold(
            "Adapters/Imports",
            [
                "Vocabulary", "Codec", "Sealing", "Model", "Requests", "ClientProtocol", "GatewayCore",
                "Accounts",
            ]),
        cold("Adapters/Previews", routes + ["GatewayCore", "TextEncoding", "CDecompression"] + fetching),
        hot(
            "Adapters/Gateway",
            routes + [
                "GatewayCore", "Accounts", "Previews", "ClientSession", "Observability", "PortSecurity",
                "SocketErrors", "WebChat", "CAPIDocuments", "TextEncoding", ssl,
            ], exclude: ["Documents/openapi.yaml", "Documents/asyncapi.yaml"]),
        cold(
            "Adapters/Admin",
            [
                "Vocabulary", "Codec", "Model", "ClientProtocol", "Observability", "NodeConfig",
                "PortSecurity", "WebChat", "Backup", "Requests", "TextEncoding", log,
                lifecycle, .product(name: "HummingbirdTLS", package: "hummingbird"),
            ] + nio + hummingbird),
        target(
            "Adapters/Push",
            ["Vocabulary", "Codec", "Model", "SocketErrors", "Outbound", httpClient, jwt, crypto, ssl] + nio
                + nioHTTP),
        cold(
            "Adapters/ObjectStorage",
            ["Codec", "Sealing", "NodeConfig", "SocketErrors", "Outbound", ssl, httpClient, crypto] + nio
                + nioHTTP),
        cold(
            "Adapters/Backup",
            [
                "Vocabulary", "Codec", "Sealing", "Model", "PeerProtocol", "Storage", "NodeConfig",
                "ObjectStorage",
            ]),

        // Node: the actors around the machines. NodeCore does not wait for Gateway, so the two compile in parallel.
        hot(
            "NodeCore",
            [
                "Vocabulary", "Codec", "Sealing", "Membership", "Placement", "Consensus", "Chat", "Snapshots",
                "Shard", "Health", "Storage", "RocksStorage", "SearchIndex", "Observability", "NodeConfig",
                "PeerTransport", "Push", "GatewayCore", "Model", "ClientProtocol", "PeerProtocol",
                "PeerFrames", log,
            ] + nio),
        cold(
            "Node",
            [
                "NodeCore", "Vocabulary", "Codec", "Sealing", "Model", "ClientProtocol", "PeerProtocol",
                "PeerFrames", "Membership", "Placement", "Consensus", "Chat", "ClientSession", "Snapshots",
                "Shard", "Health", "Storage", "RocksStorage", "SearchIndex", "Observability", "NodeConfig",
                "PeerTransport", "Push", "Admin", "Backup", "PortSecurity", "ObjectStorage", "Operations",
                "Joining", "Outbound", log, lifecycle,
            ] + gateway + nio + hummingbird),

        // Clients: programs that talk to a cluster from outside.
        target("Clients/MartletMLS", [crypto]),
        cold("Clients/EncryptionRules", ["MartletMLS", crypto]),
        // The SDK depends on no target of the server. It shares ConnectionFailure.swift with SocketErrors by a symbolic link.
        target("Clients/ClientTransport", [ssl, httpClient] + nio + nioHTTP),
        withPrivacyManifest(
            cold(
                "Clients/MartletClient",
                ["ClientTransport", "MartletMLS", "EncryptionRules", ssl, httpClient, crypto] + nio + nioHTTP)
        ),
        cold("Clients/CommandKit", ["ClientTransport", "NodeConfig", arguments, jwt]),
        cold(
            "Clients/TerminalChat",
            ["CommandKit", "MartletClient", "NodeConfig", arguments] + nio),

        // Commands: what `martlet` does. The executables only parse arguments.
        target(
            "Commands/Bench",
            [
                "Codec", "CommandKit", "Consensus", "ClientTransport", "NodeConfig", "Vocabulary", arguments,
                ssl, .product(name: "Histogram", package: "hdrhistogram-swift"),
            ] + nio + nioHTTP),
        cold(
            "Commands/DevCluster",
            ["CommandKit", "MartletClient", "Node", "NodeCore", "NodeConfig", arguments] + nio + nioHTTP),
        cold(
            "Commands/Operator",
            [
                "Vocabulary", "Sealing", "Model", "Admin", "Backup", "Node", "NodeCore", "NodeConfig",
                "Observability", "MartletClient", "ClientProtocol", "ObjectStorage", "CommandKit",
                "Operations", "Joining", "PeerProtocol", arguments, log, ssl, crypto,
            ] + nio + nioHTTP),
        .executableTarget(
            name: "martlet",
            dependencies: [
                "Bench", "CommandKit", "DevCluster", "Node", "NodeCore", "NodeConfig", "Operator",
                "TerminalChat", arguments,
            ],
            path: "Sources/Commands/martlet", swiftSettings: strict, linkerSettings: linkedIn),
        .executableTarget(
            name: "martlet-simulate", dependencies: ["SimulationKit", "Vocabulary", arguments],
            path: "Sources/Commands/martlet-simulate", swiftSettings: strict, linkerSettings: linkedIn),
        sdkUser("Sources/Commands/martlet-echo"),

        // Programs that the process tests run.
        .executableTarget(
            name: "MLSPartnerKit", dependencies: ["MartletMLS"], path: "Tests/MLSPartnerKit",
            swiftSettings: tested),
        .executableTarget(
            name: "SwiftDeviceKit",
            dependencies: [
                "MartletClient", "EncryptionRules", .product(name: "NIOCore", package: "swift-nio"),
            ],
            path: "Tests/SwiftDeviceKit", swiftSettings: strict),
        sdkUser("Tests/SDKTourKit"),
        sdkUser("Tests/SDKCompatibilityKit", [.product(name: "NIOCore", package: "swift-nio")]),

        // Tests. Bytes that never change.
        .target(name: "GoldenKit", path: "Tests/GoldenKit", swiftSettings: strict),
        // The simulator sees the pure targets and the in-memory ports only.
        .target(
            name: "SimulationKit",
            dependencies: [
                "Vocabulary", "Membership", "Placement", "Consensus", "Chat", "ClientSession", "Storage",
                "Snapshots", "Shard", "Health", "Registration", "Requests", "Operations", heap,
            ] + wire,
            path: "Tests/SimulationKit", swiftSettings: strict),
        tests("SimulationTests", ["Vocabulary", "Storage", "Consensus", "Shard", "SimulationKit"] + wire),
        tests("WireTests", ["Vocabulary", "Requests", "GoldenKit"] + wire),
        tests("SealingTests", ["Vocabulary", "Sealing"]),
        tests(
            "MembershipTests", ["Vocabulary", "Codec", "Sealing", "PeerProtocol", "Membership", "GoldenKit"]),
        tests("PlacementTests", ["Vocabulary", "Placement"]),
        tests(
            "ConsensusTests", ["Vocabulary", "Codec", "PeerProtocol", "Placement", "Consensus", "GoldenKit"]),
        tests(
            "ChatTests",
            [
                "Vocabulary", "Sealing", "Placement", "Chat", "SearchIndex", "Registration", "Requests",
                "GoldenKit",
            ] + wire),
        tests("HealthTests", ["Vocabulary", "Codec", "Consensus", "Health", "GoldenKit"]),
        tests(
            "OperationsTests",
            ["Vocabulary", "Codec", "GoldenKit", "PeerProtocol", "Placement", "Consensus", "Operations"]),
        tests("ShardTests", ["Vocabulary", "Shard"]),
        tests("ClientSessionTests", ["Vocabulary", "Codec", "Model", "ClientProtocol", "ClientSession"]),
        tests("StorageTests", ["Vocabulary", "Codec", "PeerProtocol", "Snapshots", "Storage", "GoldenKit"]),
        tests("RocksStorageTests", ["Vocabulary", "PeerProtocol", "Storage", "RocksStorage"]),
        tests("PeerTransportTests", ["Vocabulary", "Sealing", "PeerTransport", log] + wire + nio),
        tests(
            "NodeTests",
            [
                "Vocabulary", "Chat", "Storage", "RocksStorage", "PeerTransport", "Gateway", "NodeConfig",
                "Node", "NodeCore", log,
            ] + wire + nio),
        tests("NodeConfigTests", ["Vocabulary", "NodeConfig"]),
        tests("OutboundTests", ["NodeConfig", "Outbound", "SocketErrors", httpClient] + nio + nioHTTP),
        tests("ObjectStorageTests", ["NodeConfig", "ObjectStorage"]),
        tests("BackupTests", ["Vocabulary", "Codec", "PeerProtocol", "NodeConfig", "Backup"]),
        tests(
            "AdminTests",
            [
                "Vocabulary", "Observability", "NodeConfig", "Admin", log,
                .product(name: "HummingbirdTesting", package: "hummingbird"),
                .product(name: "NIOEmbedded", package: "swift-nio"),
            ] + nio + hummingbird),
        tests(
            "GatewayTests",
            [
                "Vocabulary", "Codec", "Sealing", "Model", "ClientProtocol", "ClientSession", "Observability",
                "NodeConfig", "Chat", "TextEncoding", log, jwt,
            ] + gateway + nio + nioHTTP + hummingbird),
        tests(
            "PushTests",
            [
                "Vocabulary", "Codec", "Push",
                .product(name: "NIOHTTP2", package: "swift-nio-http2"),
                ssl, jwt, crypto,
            ] + nio + nioHTTP),
        tests("MartletMLSTests", ["MartletMLS"]),
        tests("EncryptionRulesTests", ["MartletMLS", "EncryptionRules"]),
        tests("MartletClientTests", ["MartletClient", "ClientTransport"] + nio + nioHTTP),
        tests(
            "CommandTests",
            [
                "Bench", "CommandKit", "DevCluster", "Operator", "TerminalChat", "MartletClient",
                "ClientTransport", "NodeConfig", "Joining", arguments,
            ] + nio + nioHTTP),
    ],
    cxxLanguageStandard: .cxx17
)

// When it merges the ends of two branches that throw, the optimizer of Swift 6.3 can produce an async function that it then
// crashes on ("While splitting coroutine").
for target in package.targets where ["Node", "NodeCore"].contains(target.name) {
    target.swiftSettings?.append(.unsafeFlags(["-Xllvm", "-sink-common-insts=false"]))
}

/// The names of all targets and products that a target is built from, including its own.
func ingredients(of root: Target, among targets: [Target]) -> (targets: Set<String>, products: Set<String>) {
    var (names, products, pending) = (Set([root.name]), Set<String>(), root.dependencies)
    while let dependency = pending.popLast() {
        if case .productItem(let name, _, _, _) = dependency { products.insert(name) }
        if case .byNameItem(let name, _) = dependency, names.insert(name).inserted {
            pending += targets.first { $0.name == name }?.dependencies ?? []
        }
    }
    return (names, products)
}

// Set by tools/test-target. SwiftPM links all test targets into one program, so it would otherwise build them all.
if let only = Context.environment["MARTLET_TEST_TARGET"] {
    let all = package.targets
    package.targets = all.filter { target in
        guard target.type == .test else { return true }
        guard only == "pure" else { return target.name == only }
        let needs = ingredients(of: target, among: all)
        return needs.products.isSubset(of: ["HeapModule"]) && !needs.targets.contains("CRocksDB")
    }
}
