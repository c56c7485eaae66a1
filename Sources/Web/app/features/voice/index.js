// The playback of voice messages.

export { followVoice, pauseVoice, toggle, useAudio } from "./playback.js";
export { VoiceBar } from "./voice-bar.js";
