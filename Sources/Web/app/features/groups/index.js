// Creating and loading groups.

export { allMembers, loadGroup, useGroup } from "./actions.js";
export { NewGroup } from "./new-group.js";
