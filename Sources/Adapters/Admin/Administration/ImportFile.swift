import ClientProtocol
import Codec
import Foundation
import Model
import Requests
import Vocabulary

/// An import whose request has a CSV file instead of rows, as the console sends it.
struct ImportFile {
    /// The fields of a request that say how to read its file.
    static let options = ["columns", "encoding", "headings_only"]
    /// The rows of a request. A row has up to 14 fields and 50 groups.
    static let people = BodyObject.LongList("people", countMax: PeopleSheet.peopleMax, valuesPerElement: 80)
    /// Lower than the command-line limit, because parsing takes many times as much of the node's memory.
    private static let bytesMax = 16 << 20

    /// The original request, with the file's rows in place of the file.
    let request: BodyObject
    private let sheet: PeopleSheet

    init(_ body: BodyObject) throws {
        sheet = try Self.read(body) { try PeopleSheet($0, $1) }
        var fields: [String: Any] = ["people": sheet.rows]
        for flag in ["dry_run", "sync", "force"] { fields[flag] = try body.optionalBool(flag) }
        fields["plan"] = try body.optionalText("plan", bytesMax: 64)
        request = try BodyObject(Array(try JSONSerialization.data(withJSONObject: fields)), list: Self.people)
    }

    /// The response to `headings_only`, from which the console lets the operator choose columns.
    static func headings(_ body: BodyObject) throws -> [UInt8] {
        let table = try read(body) { bytes, options in
            try SheetTable(try SpreadsheetText.decode(bytes, as: options.encoding).text, named: [])
        }
        let headings = table.headings.cells.prefix(table.keys.count).map { String($0.prefix(200)) }
        return Array(try JSONSerialization.data(withJSONObject: ["headings": headings]))
    }

    private static func read<Result>(_ body: BodyObject, _ parse: ([UInt8], SheetOptions) throws -> Result)
        throws
        -> Result
    {
        guard !body.has("people") else { throw body.bad("file", "cannot be combined with people") }
        let text = try body.optionalText("file", bytesMax: .max) ?? ""
        let tooLarge = body.bad("file", "is larger than 16 MiB; use 'martlet user import'")
        guard text.utf8.count <= (bytesMax + 2) / 3 * 4 else { throw tooLarge }
        guard let bytes = Base64.decode(text.utf8) else { throw body.bad("file", "must be base64") }
        guard bytes.count <= bytesMax else { throw tooLarge }
        do {
            let options = try SheetOptions(
                columns: try body.texts("columns", max: SheetField.allCases.count),
                encoding: try body.optionalText("encoding", bytesMax: 64))
            return try parse(bytes, options)
        } catch let failure as SheetFailure {
            throw Refusal(.invalidRequest, "nobody was imported: \(failure.description)")
        }
    }

    /// Adds two fields to the response: how the file was read, and the CSV with the welcome links.
    func response(_ json: [UInt8]) throws -> [UInt8] {
        guard var fields = try JSONSerialization.jsonObject(with: Data(json)) as? [String: Any] else {
            throw Refusal.unexpectedResult
        }
        fields.merge(sheet.report) { $1 }
        fields["csv"] = try JSONDecoder().decode(ImportOutcome.self, from: Data(json)).csv
        return Array(try JSONSerialization.data(withJSONObject: fields, options: .withoutEscapingSlashes))
    }
}
