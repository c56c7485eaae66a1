// Invite and device links: opening, scanning and pasting them.

export { incompleteInvite, joinByInvite } from "./joining.js";
export { OwnJoinRequests } from "./requests.js";
