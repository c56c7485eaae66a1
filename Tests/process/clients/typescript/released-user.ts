// A program that type-checks against martlet.js and martlet-types.d.ts of the release b561689, where many results were
// `any` and many parameters `object`. It must keep doing so.

import { connect, server } from "./martlet.js";
import type { Chat, Hook, LoginState, Session } from "./martlet-types.d.ts";

declare const id: string, path: string, method: string, anything: object, fields: Record<string, unknown>;
declare const session: Session;
interface Member {
  user_id: string;
  role: string;
}
interface Edit {
  content: string;
}
declare const edit: Edit;

const chat: Chat = await connect({ token: session.token });
const about = await server();
console.log(about.name.length, about.limits.text_scalars_max + 1, about.oidc?.url);

const settings = { send: "admins", history: "all" };
const created = await chat.groups.create("Family", [id], { settings });
await chat.groups.change(created, { settings: anything });
const group = await chat.groups.get(created.group_id);
export const members: Member[] = [...group.members, ...(await chat.groups.members(group)).members];
export const record: Record<string, unknown> = group;
export const hooks: Hook[] = (await chat.groups.hooks(group)).hooks;
export const login: LoginState = await chat.account.login();
console.log(created.members.length, group.description.length, group.settings.send, group.role.toUpperCase());
await chat.groups.join((await chat.groups.invite(group)).code);

const privacy = { last_seen: "nobody" }, registration = { provider: "webpush", endpoint: path };
console.log((await chat.account.settings(privacy)).read_receipts, (await chat.edit(id, "text")).seq + 1);
for (const device of (await chat.account.devices()).devices) await chat.account.push(device.device_id, registration);

const message = { client_message_id: id, recipient_id: id, recipient_type: "user", message_type: "text", content: id };
console.log((await chat.request("POST", "/v1/messages", message)).seq + 1);
await chat.request("POST", "/v1/messages", anything);
await chat.request("POST", "/v1/messages", fields);
await chat.request("PATCH", `/v1/messages/${id}`, edit);
await chat.request("PATCH", "/v1/users/me", { name: "Ann", sender_id: id });
await chat.request("DELETE", `/v1/groups/${id}/invites`, { code: id });
console.log((await chat.request(method, path, anything)).users[0].name);
export const member: Member = await chat.request("GET", "/v1/users/" + id);
export const text: string = await chat.request("GET", path);
export const request: (method: string, path: string, body?: object) => Promise<unknown> = chat.request;
