// The arguments that several actors' moves share. A value that stands twice is chosen more often.

export const DEVICES = ["ann", "ann", "bob", "bob", "tablet"];
export const USERS = ["ann", "bob"];
export const ROOMS = ["direct", "direct", "group", "group", "club"];
