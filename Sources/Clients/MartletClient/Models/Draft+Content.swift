// Messages other than text, in the form that the web chat shows.
extension Draft {
    /// A message with one file.
    public static func file(_ file: FileUpload, caption: String? = nil, clientMessageID: String? = nil) throws
        -> Draft
    {
        try Draft("file", ["name": file.name, "size": file.size, "text": caption], [file], clientMessageID)
    }

    /// A picture. `preview` is a `data:` URL of at most 4 KB, which is shown while the picture loads.
    public static func image(
        _ file: FileUpload, width: Int? = nil, height: Int? = nil, preview: String? = nil,
        caption: String? = nil, clientMessageID: String? = nil
    ) throws -> Draft {
        let fields: JSONObject = ["width": width, "height": height, "preview": preview, "text": caption]
        return try Draft("image", fields, [file], clientMessageID)
    }

    /// A video. `still` is a picture that is shown until it plays, and `preview` is as for an image.
    public static func video(
        _ file: FileUpload, still: FileUpload? = nil, width: Int? = nil, height: Int? = nil,
        durationMilliseconds: Int64? = nil, preview: String? = nil, caption: String? = nil,
        clientMessageID: String? = nil
    ) throws -> Draft {
        let fields: JSONObject = [
            "width": width, "height": height, "duration_ms": durationMilliseconds, "preview": preview,
            "text": caption,
        ]
        return try Draft("video", fields, [file, still].compactMap(\.self), clientMessageID)
    }

    /// A voice message. `waveform` has up to 48 levels from 0 to 31.
    public static func audio(
        _ file: FileUpload, durationMilliseconds: Int64? = nil, waveform: [Int]? = nil,
        clientMessageID: String? = nil
    ) throws -> Draft {
        try Draft(
            "audio", ["duration_ms": durationMilliseconds, "waveform": waveform], [file], clientMessageID)
    }

    /// A place. Throws ``ClientError/Code/invalid`` if a coordinate is out of range.
    public static func location(_ place: MessageBody.Location, clientMessageID: String? = nil) throws -> Draft
    {
        guard place.isValid else {
            throw ClientError(
                .invalid, "the latitude must be from -90 to 90, and the longitude from -180 to 180")
        }
        let fields: JSONObject = [
            "latitude": place.latitude, "longitude": place.longitude, "name": place.name,
            "address": place.address,
        ]
        return try Draft("location", fields, [], clientMessageID)
    }

    /// A contact card.
    public static func contact(_ contact: MessageBody.Contact, clientMessageID: String? = nil) throws -> Draft
    {
        let fields: JSONObject = [
            "name": contact.name, "user_id": contact.userID, "phone": contact.phone, "email": contact.email,
        ]
        return try Draft("contact", fields, [], clientMessageID)
    }

    /// The content in typed form, for showing a message that is still in the outbox.
    public var body: MessageBody { MessageBody(type: messageType, content: content, files: files) }

    private init(_ type: String, _ fields: JSONObject, _ uploads: [FileUpload], _ id: String?) throws {
        self.init(content: try fields.text(), messageType: type, uploads: uploads, clientMessageID: id)
    }
}
