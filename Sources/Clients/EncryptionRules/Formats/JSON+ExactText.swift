/// IDs and keys from others, in a form that is safe to compare and to use as a dictionary key.
///
/// Swift considers the Kelvin sign equal to "K", so a forged ID could pass for a member's. In the exact form,
/// ASCII stays as it is, and every other UTF-16 code unit becomes a scalar of plane 15, which Unicode never
/// normalizes. All valid user IDs and keys are ASCII, and so are their own exact form.
extension JSON {
    private static let plane: UInt32 = 0xF0000

    package var exactText: String? {
        switch self {
        case .string(let text): text.utf8.allSatisfy { $0 < 0x80 } ? text : Self.exactForm(text.utf16)
        case .illFormedString(let units): Self.exactForm(units)
        default: nil
        }
    }

    package var exactName: String? { name == nil ? nil : exactText }

    /// The string from which `exactText` made `text`.
    package init(exact text: String?) {
        guard let text, text.utf8.contains(where: { $0 >= 0x80 }) else {
            self.init(text)
            return
        }
        var units: [UInt16] = []
        for scalar in text.unicodeScalars {
            if scalar.value & ~0xFFFF == Self.plane {
                units.append(UInt16(truncatingIfNeeded: scalar.value))
            } else {
                units += scalar.utf16
            }
        }
        self.init(utf16: units)
    }

    package init(exact texts: [String]) { self = .array(texts.map { JSON(exact: $0) }) }

    private static func exactForm(_ units: some Sequence<UInt16>) -> String {
        let scalars: [UInt32] = units.map { $0 < 0x80 ? UInt32($0) : plane | UInt32($0) }
        return String(decoding: scalars, as: UTF32.self)
    }
}
