import Codec
import Vocabulary

/// Registers a device that connects for the first time. If the user then has more than `devicesMax`, the device that
/// was unused longest is removed.
package struct RegisterDevice: Hashable, Sendable {
    package var user: UserID
    package var device: DeviceID
    package var devicesMax: Int
    package var at: Timestamp

    package init(user: UserID, device: DeviceID, devicesMax: Int, at: Timestamp) {
        self.user = user
        self.device = device
        self.devicesMax = devicesMax
        self.at = at
    }
}

extension RegisterDevice: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(user, device, devicesMax, at) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            user: reader.read(), device: reader.read(), devicesMax: reader.read(), at: reader.read())
    }
}
