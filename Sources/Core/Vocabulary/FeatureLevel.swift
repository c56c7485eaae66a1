/// What a cluster may do only once every member's software can: new entry kinds, new frames, new records.
///
/// A feature joins this table in the release that first understands it, and is used from the moment at which the
/// cluster's level, that group 0 has committed, reaches its level. A new cluster begins with the highest level that all
/// its members have. After an upgrade the level rises when somebody first needs a feature, or after a day. So a release
/// can be rolled out node by node, and rolled back until then if the number of its data format is that of the release
/// before. A level is never given to two features of different releases, and a feature whose level every supported
/// release has is taken out of the table.
package enum Feature: UInt32, Hashable, Sendable, CaseIterable {
    /// Everything of the first release.
    case base = 1
    /// Everything that the second release adds.
    case release2 = 2
    /// Heartbeats that speak for groups without naming them.
    case quietGroups = 3
    /// Sends in the log that say how far their leader has looked for an earlier one.
    case checkedSends = 4
    /// Everything that the third release adds.
    case release3 = 5
    /// Everything that the fourth release adds.
    case release4 = 6
    /// Everything that the fifth release adds.
    case release5 = 7
    /// Everything that the sixth release adds.
    case release6 = 8

    /// The cluster's level from which on it may be used.
    package var level: UInt32 { rawValue }

    /// Whether a cluster of that level may use it.
    package func isEnabled(at level: UInt32) -> Bool { level >= self.level }
}

/// Feature levels of this build.
package enum FeatureLevel {
    /// The highest level that this software has; members tell it when they join and at every start.
    package static let supported: UInt32 = Feature.allCases.map(\.level).max() ?? 1
}
