// Switching between a phone's front and rear cameras.

/** @import { Call } from "../../../sdk/martlet-types.d.ts" */

/** @param {MediaDeviceInfo} camera @returns {string | undefined} */
const facingOf = (camera) => /** @type {InputDeviceInfo} */ (camera).getCapabilities?.().facingMode?.[0];

/** The camera that faces the other way, or else the next one. Undefined if there is only one. @param {Call} call */
export async function otherCamera(call) {
  const cameras = (await navigator.mediaDevices.enumerateDevices()).filter(({ kind }) => kind === "videoinput");
  const { facingMode, deviceId } = call.camera?.getVideoTracks()[0]?.getSettings() ?? {};
  const at = cameras.findIndex((camera) => camera.deviceId === deviceId);
  // Phones have several rear cameras, and list the ordinary one first.
  const opposite = facingMode && cameras.find((camera) => (facingOf(camera) ?? facingMode) !== facingMode);
  return cameras.length > 1 ? (opposite || cameras[(at + 1) % cameras.length]).deviceId : undefined;
}
