import Foundation

/// Chooses a node's heap: jemalloc where it is installed, otherwise the C library's. Both are set up from the
/// environment, and only when a program starts.
enum HeapSettings {
    /// The C library takes the settings away from a program with privileges of its own. Without a mark, that would start
    /// anew for ever.
    private static let mark = "HEAP_SETTINGS_TRIED"
    /// A thread keeps this many freed blocks of each size for its next use, not seven. A message makes and frees hundreds
    /// of small ones, and looking for them in the common lists takes 4 % of a node's CPU.
    private static let ofCLibrary = "glibc.malloc.tcache_count=2000:glibc.malloc.mxfast=0"
    /// A thread of its own gives free memory back: the event loops need not, and it also happens while they are idle.
    private static let ofJemalloc = "background_thread:true,max_background_threads:1"

    /// Starts this program anew, as the same process, unless somebody has chosen settings. If that fails, it goes on
    /// without them.
    static func apply() {
        guard getenv("GLIBC_TUNABLES") == nil, getenv(mark) == nil, let program = Bundle.main.executablePath
        else { return }
        // Other threads are already running, and `setenv` would crash one that reads the environment.
        var environment = ProcessInfo.processInfo.environment
        environment[mark] = "1"
        environment["GLIBC_TUNABLES"] = ofCLibrary
        // Another library that is loaded first may be a heap, too, or expect that of the C library.
        if environment["LD_PRELOAD"] == nil, let jemalloc {
            environment["LD_PRELOAD"] = jemalloc
            environment["MALLOC_CONF"] = environment["MALLOC_CONF"] ?? ofJemalloc
        }
        let variables = environment.map { strdup("\($0.key)=\($0.value)") }
        defer { for variable in variables { free(variable) } }
        EarlySignals.holdAcrossExec()
        execve(program, CommandLine.unsafeArgv, variables + [nil])
        EarlySignals.handle()
    }

    /// The path of the library, if it is installed and can be used.
    private static var jemalloc: String? {
        // It does not start if pages are larger than on the machine that built it.
        guard getpagesize() == 4_096 else { return nil }
        #if arch(arm64)
        let debian = "/usr/lib/aarch64-linux-gnu"
        #else
        let debian = "/usr/lib/x86_64-linux-gnu"
        #endif
        return [debian, "/usr/lib64"].map { $0 + "/libjemalloc.so.2" }.first { access($0, R_OK) == 0 }
    }
}
