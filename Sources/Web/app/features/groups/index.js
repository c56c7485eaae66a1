// Creating and loading groups.

import { lazy } from "../../ui/lazy.js";

export { allMembers, loadGroup, useGroup } from "./actions.js";
export const NewGroup = lazy("NewGroup");
