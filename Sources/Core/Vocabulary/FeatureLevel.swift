/// What a cluster may do only once every member's software can: new entry kinds, new frames, new records.
///
/// A feature joins this table in the release that first understands it, and is used from the moment at which the
/// cluster's level, that group 0 has committed, reaches its level. A new cluster begins with the highest level that all
/// its members have. After an upgrade the level rises when somebody first needs a feature, or after a day. So a release
/// can be rolled out node by node, and rolled back until then if the number of its data format is that of the release
/// before. A level is never given to two features of different releases, and a feature whose level every supported
/// release has is taken out of the table.
///
/// The raw value is the level. The number in a name such as `release4` is neither a level nor a version, so name new
/// cases after what they enable.
package enum Feature: UInt32, Hashable, Sendable, CaseIterable {
    /// Level 1: version 0.1.0.
    case base = 1
    /// Level 2: the additions of version 0.2.0.
    case release2 = 2
    /// Level 3, in version 0.3.0: heartbeats that speak for groups without naming them.
    case quietGroups = 3
    /// Level 4, in version 0.3.0: sends in the log that say how far their leader has looked for an earlier one.
    case checkedSends = 4
    /// Level 5: the earlier additions of version 0.3.0. No numbered version ends at this level.
    case release3 = 5
    /// Level 6: the remaining additions of version 0.3.0.
    case release4 = 6
    /// Level 7: the additions of version 0.4.0.
    case release5 = 7
    /// Level 8: the additions of version 0.5.0.
    case release6 = 8
    /// Level 9, in version 0.6.0: join tokens, member reports, renamed members and a changeable replication factor.
    case operations = 9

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
