import Foundation
import Testing

extension Trait where Self == ConditionTrait {
    /// Marks a test that is too slow without optimization. A release build, such as CI's, always runs it.
    static var longSimulation: Self {
        #if DEBUG
        .enabled(
            if: ProcessInfo.processInfo.environment["MARTLET_TEST_SIMULATIONS"] == "1",
            "slow in a debug build; set MARTLET_TEST_SIMULATIONS=1, or run 'tools/test unit'")
        #else
        .enabled(if: true)
        #endif
    }
}
