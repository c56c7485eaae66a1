/// The content of a message in typed form. Later releases may add cases, so switch with a `default`.
///
/// The server does not check the content, so treat names, sizes and previews as the sender's claims.
public enum MessageBody: Hashable, Sendable {
    /// A text.
    case text(String)
    /// A picture.
    case image(Attachment)
    /// A video.
    case video(Attachment)
    /// A voice message.
    case audio(Attachment)
    /// Any other file.
    case file(Attachment)
    /// A place.
    case location(Location)
    /// A contact card.
    case contact(Contact)
    /// In history: a change to the conversation.
    case system(GroupEvent)
    /// An end-to-end encrypted message. An app with an MLS library reads it with ``MLSEnvelope/init(content:)``.
    case encrypted
    /// The message was deleted.
    case deleted
    /// A `custom` message, a type that this release does not know, or content that does not fit its type.
    case other(type: String, content: String)

    /// The file of a message. Fields that the sender left out are `nil`.
    public struct Attachment: Hashable, Sendable {
        /// The ID to download.
        public var mediaID: String?
        /// The file name. Do not use it as a path.
        public var name: String?
        /// The size in bytes.
        public var size: Int64?
        /// The text that goes with it.
        public var caption: String?
        /// The width of a picture or video, in pixels.
        public var width: Int?
        /// The height of a picture or video, in pixels.
        public var height: Int?
        /// The length of a video or recording.
        public var durationMilliseconds: Int64?
        /// A small picture as a `data:` URL.
        public var preview: String?
        /// A recording's levels, from 0 to 31.
        public var waveform: [Int]
        /// The media ID of a video's still picture.
        public var stillMediaID: String?

        /// Creates a value from its parts.
        public init(
            mediaID: String? = nil, name: String? = nil, size: Int64? = nil, caption: String? = nil,
            width: Int? = nil, height: Int? = nil, durationMilliseconds: Int64? = nil, preview: String? = nil,
            waveform: [Int] = [], stillMediaID: String? = nil
        ) {
            self.mediaID = mediaID
            self.name = name
            self.size = size
            self.caption = caption
            self.width = width
            self.height = height
            self.durationMilliseconds = durationMilliseconds
            self.preview = preview
            self.waveform = waveform
            self.stillMediaID = stillMediaID
        }
    }

    /// A place on earth.
    public struct Location: Hashable, Sendable {
        /// Degrees north, from -90 to 90.
        public var latitude: Double
        /// Degrees east, from -180 to 180.
        public var longitude: Double
        /// What the place is called.
        public var name: String?
        /// Its postal address.
        public var address: String?

        /// Creates a value from its parts.
        public init(latitude: Double, longitude: Double, name: String? = nil, address: String? = nil) {
            self.latitude = latitude
            self.longitude = longitude
            self.name = name
            self.address = address
        }
    }

    /// A person's details.
    public struct Contact: Hashable, Sendable {
        /// The name to display.
        public var name: String
        /// The person's ID on this cluster.
        public var userID: String?
        /// A phone number.
        public var phone: String?
        /// An email address.
        public var email: String?

        /// Creates a value from its parts.
        public init(name: String, userID: String? = nil, phone: String? = nil, email: String? = nil) {
            self.name = name
            self.userID = userID
            self.phone = phone
            self.email = email
        }
    }
}
