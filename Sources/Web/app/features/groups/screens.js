// The parts of this feature that load on demand.

export { Invites } from "./group-invites.js";
export { AddPeople, JoinRequests, Members } from "./group-members.js";
export { GroupName, GroupSettings } from "./group-settings.js";
export { GroupHooks } from "./hooks.js";
export { NewGroup } from "./new-group.js";
