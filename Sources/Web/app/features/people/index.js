// Finding people, and their presence.

export { watchPresence } from "./actions.js";
export { PersonRow, usePeople } from "./people.js";
