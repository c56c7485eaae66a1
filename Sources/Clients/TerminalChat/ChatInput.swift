import Foundation

/// A line typed into the terminal chat.
enum ChatInput: Equatable {
    case empty
    case message(String)
    case quit
    case list
    case open(String)
    case sendFile(String)
    case saveFile(to: String?)
    case search(String)
    case encryption(ChatEncryption.Command)
    case askForCode
    case listCommands
    /// An unknown command, or one without its argument.
    case help

    static let helpText = "/with NAME, /search TEXT, /send FILE, /save [FOLDER], /list, /help, /quit"

    static let commandList = """
        /with NAME      open a conversation; Tab opens the next
        /list           list the conversations
        /search TEXT    find messages in unencrypted chats
        /send FILE      send a file
        /save [FOLDER]  save the latest file
        /quit           quit

        With --encrypt:
        /encrypt        encrypt this direct chat
        /plaintext      allow sending to this chat without encryption
        /safety [NAME]  show a safety number
        /readers        show who can read this chat
        /ok, /accept    dismiss the notice, or accept the key that it offers
        /code, /unlock  show or enter your recovery code
        """

    init(_ line: String) {
        let text = line.trimmingCharacters(in: .whitespaces)
        let command = text.prefix { $0 != " " }
        let argument = text.dropFirst(command.count).trimmingCharacters(in: .whitespaces)
        switch command {
        case "": self = .empty
        case "/quit": self = .quit
        case "/list": self = .list
        case "/with" where !argument.isEmpty: self = .open(argument)
        case "/send" where !argument.isEmpty: self = .sendFile(argument)
        case "/search" where !argument.isEmpty: self = .search(argument)
        case "/save": self = .saveFile(to: argument.isEmpty ? nil : argument)
        case "/help": self = .listCommands
        case "/encrypt" where argument.isEmpty: self = .encryption(.encrypt)
        case "/plaintext" where argument.isEmpty: self = .encryption(.allowPlaintext)
        case "/safety": self = .encryption(.safetyNumber(name: argument.isEmpty ? nil : argument))
        case "/readers": self = .encryption(.readers)
        case "/ok": self = .encryption(.acknowledge)
        case "/accept" where argument.isEmpty: self = .encryption(.acceptKey)
        case "/code" where argument.isEmpty: self = .encryption(.showCode)
        case "/unlock": self = argument.isEmpty ? .askForCode : .encryption(.unlock(code: argument))
        case _ where Self.resemblesRecoveryCode(text): self = .encryption(.unlock(code: text))
        default: self = command.hasPrefix("/") ? .help : .message(text)
        }
    }

    /// A code that is pasted at the wrong prompt must not reach the open chat, even with a typo.
    private static func resemblesRecoveryCode(_ text: String) -> Bool {
        let groups = text.split { $0 == "-" || $0 == " " }
        return (13...15).contains(groups.count) && groups.count { $0.count == 4 } >= 12
            && groups.joined().allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) }
            && text.contains(where: \.isNumber) && text.contains(where: \.isLetter)
    }
}
