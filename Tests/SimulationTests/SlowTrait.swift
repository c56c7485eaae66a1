import Foundation
import Testing

// Other test targets share this file by a symbolic link.
extension Trait where Self == ConditionTrait {
    /// Marks a test that is too slow without optimization. A release build, such as CI's, always runs it.
    static var slow: Self {
        #if DEBUG
        .enabled(
            if: ProcessInfo.processInfo.environment["MARTLET_TEST_SLOW"] == "1",
            "slow in a debug build; set MARTLET_TEST_SLOW=1, or run 'tools/test unit'")
        #else
        .enabled(if: true)
        #endif
    }
}
