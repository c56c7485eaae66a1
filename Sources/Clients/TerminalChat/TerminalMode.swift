import CommandKit
import Foundation
import NodeConfig

/// A terminal that gives every key at once, on a screen of its own; put back at the end.
struct TerminalMode {
    private let before: termios

    init() throws {
        var settings = termios()
        guard tcgetattr(STDIN_FILENO, &settings) == 0 else {
            throw CommandFailure(.failed, "cannot read the terminal settings; use --json in scripts")
        }
        before = settings
        cfmakeraw(&settings)
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &settings)
        Self.write("\u{1B}[?1049h")
    }

    func restore() {
        Self.write("\u{1B}[?1049l")
        var settings = before
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &settings)
    }

    static var size: (rows: Int, columns: Int) {
        var size = winsize()
        guard ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0, size.ws_row > 0, size.ws_col > 0 else {
            return (24, 80)
        }
        return (Int(size.ws_row), Int(size.ws_col))
    }

    /// The whole screen, in one write; the cursor ends behind the last line.
    static func draw(_ lines: [String]) {
        write("\u{1B}[H" + lines.map { $0 + "\u{1B}[K" }.joined(separator: "\r\n"))
    }

    private static func write(_ text: String) { StandardStream.output.write(text) }
}
