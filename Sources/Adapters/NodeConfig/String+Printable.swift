extension String {
    /// Replaces control and direction characters, so that users' text cannot steer the terminal or forge a line.
    package var printable: String {
        var text = UnicodeScalarView()
        for scalar in unicodeScalars {
            let isControl = scalar.properties.generalCategory == .control || scalar.properties.isBidiControl
            text.append(isControl ? " " : scalar)
        }
        return String(text)
    }
}
