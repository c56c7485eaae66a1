import Vocabulary

extension Limits {
    package func refusal(ofGroupName name: String) -> Refusal? {
        guard name.isEmpty || name.utf8.count > groupNameBytesMax else { return nil }
        return Self.badLength("name", "has 1 to \(groupNameBytesMax) bytes", max: groupNameBytesMax)
    }

    package func refusal(ofGroupDescription description: String) -> Refusal? {
        guard description.utf8.count > groupDescriptionBytesMax else { return nil }
        return Self.badLength(
            "description", "has at most \(groupDescriptionBytesMax) bytes", max: groupDescriptionBytesMax)
    }

    private static func badLength(_ field: String, _ rule: String, max: Int) -> Refusal {
        Refusal(
            .invalidRequest, "a group's \(field) \(rule)",
            details: [RefusalDetail("field", .text(field)), RefusalDetail("max", .number(Int64(max)))])
    }
}
