import ClientProtocol
import Codec
import Foundation
import Model
import Vocabulary

/// An import whose request has a CSV file instead of rows, as the console sends it.
struct ImportFile {
    /// The same request with the file's rows.
    let request: BodyObject
    private let ignored: [String]

    init(_ body: BodyObject) throws {
        guard !body.has("people") else { throw body.bad("file", "cannot be combined with people") }
        let text = try body.optionalText("file", bytesMax: .max) ?? ""
        guard let bytes = Base64.decode(text.utf8) else { throw body.bad("file", "must be base64") }
        guard bytes.count <= PeopleSheet.bytesMax else { throw body.bad("file", "is larger than 2 MiB") }
        let sheet: PeopleSheet
        do throws(SheetFailure) {
            sheet = try PeopleSheet(bytes)
        } catch {
            throw Refusal(.invalidRequest, "nobody was imported: \(error.description)")
        }
        var fields: [String: Any] = ["people": sheet.rows]
        for flag in ["dry_run", "sync", "force"] { fields[flag] = try body.optionalBool(flag) }
        fields["plan"] = try body.optionalText("plan", bytesMax: 64)
        request = try BodyObject(Array(try JSONSerialization.data(withJSONObject: fields)))
        ignored = sheet.ignored
    }

    /// Adds what the command prints: the ignored columns, and the CSV with the links.
    func response(_ json: [UInt8]) throws -> [UInt8] {
        guard var fields = try JSONSerialization.jsonObject(with: Data(json)) as? [String: Any] else {
            throw Refusal.unexpectedResult
        }
        fields["ignored_columns"] = ignored
        fields["csv"] = try JSONDecoder().decode(ImportOutcome.self, from: Data(json)).csv
        return Array(try JSONSerialization.data(withJSONObject: fields, options: .withoutEscapingSlashes))
    }
}
