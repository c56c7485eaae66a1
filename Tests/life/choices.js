// The words with which a story names a reaction or a vote.

export const EMOJI = { up: "👍", heart: "❤️", none: null };

export const indexesOf = (choice) => choice === "none" ? [] : [...choice].map(Number);
