/// Constants of the replicated state machine. They cannot be configured, because every replica must use the same.
/// Changing one needs a new kind of command. Each feature adds its own in an extension.
package enum ChatRules {
    /// A date this far ahead of the voters' clocks is wrong.
    static let clockToleranceMilliseconds: UInt64 = 60_000
}
