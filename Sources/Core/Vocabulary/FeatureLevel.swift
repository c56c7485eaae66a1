/// Feature levels, which let a cluster upgrade node by node.
///
/// Group 0 commits a level that every member supports. A release that adds log entries, frames or records takes the
/// next level, and uses them only once the cluster has reached it. The release after it raises `floor`, and deletes
/// those checks.
package enum FeatureLevel {
    /// The level of the previous release, below which this build serves no clients. A node opens data of a lower
    /// level, and raises it as soon as every member supports this one.
    package static let floor: UInt32 = 9
    /// The oldest release that supports `floor`, and so can run beside this build.
    package static let floorVersion = "0.6.0"
    /// Large work proceeds in bounded steps, and stores its progress (rule B3).
    package static let boundedWork: UInt32 = 10
    /// The highest level that this build supports. Members report it when they join and at every start.
    package static let supported: UInt32 = 10
}
