// A user of the npm package. It is only type-checked. The line after each @ts-expect-error must be rejected.

import * as martlet from "martlet";
import { type API, type Chat, connect, directConversation, MartletError, type Message, server } from "martlet";

type IsAny<T> = 0 extends 1 & T ? true : false;
type Equal<A, B> = IsAny<A> extends true ? false : [A, B] extends [B, A] ? true : false;
/** `is<T>()(value, true)` compiles only if the value has exactly this type. */
declare function is<Expected>(): <Actual>(value: Actual, isEqual: Equal<Actual, Expected>) => void;

/** The names of the members that are `any`, or return it or a promise of it. */
type Untyped<T> = {
  [Name in keyof T]-?: IsAny<T[Name] extends (...all: never[]) => infer Result ? Awaited<Result> : T[Name]> extends true
    ? Name
    : never;
}[keyof T];
type UntypedMembers =
  | Untyped<typeof martlet>
  | Untyped<Chat>
  | Untyped<Chat["groups"]>
  | Untyped<Chat["account"]>
  | Untyped<Chat["encryption"]>;
export const untypedMembers: Record<UntypedMembers, never> = {};
// @ts-expect-error: the check above notices such a method.
export const noticed: Record<Untyped<{ parse(): Promise<ReturnType<typeof JSON.parse>> }>, never> = {};

is<"off" | "invite" | "open">()((await server("http://127.0.0.1:8410")).sign_up, true);
is<string>()(directConversation("ann", "bob"), true);

const chat = await connect({ url: "http://127.0.0.1:8410", name: "Ann", store: "ann.store" });
chat.on("message", async (message) => {
  is<Message>()(message, true);
  await chat.pin(message).catch((error) => error instanceof MartletError && is<string>()(error.code, true));
});
chat.on("update", ({ change }) => change === "pinned");

const created = await chat.groups.create("Family", ["bob"], { encrypted: true });
is<string>()(created.members[0].user_id, true);
const group = await chat.groups.get(created);
is<"owner" | "admin" | "member">()(group.members[0].role, true);
for (const { user_id } of (await chat.groups.requests(group)).requests) await chat.groups.approve(group, user_id);
is<API.Invite[]>()((await chat.groups.invites(group)).invites, true);
is<string | undefined>()((await chat.account.revoke("tablet")).recovery_code, true);
is<boolean>()((await chat.encryption.devices())[0].has_keys, true);

// @ts-expect-error: there is no such event.
chat.on("mesage", () => {});
// @ts-expect-error: there is no such field.
group.member_total;
// @ts-expect-error: there is no such role.
await chat.groups.role(group, "bob", "king");
// @ts-expect-error: a pin needs the conversation too.
await chat.pin("0b0e2a51-5d0c-8a4e-8000-000000004000");

// Raw requests

declare const id: string, path: string, method: "PUT" | "DELETE";
is<API.Server>()(await chat.request("GET", "/v1/server"), true);
is<API.Profile>()(await chat.request("GET", "/v1/users/bob"), true);
is<API.Group>()(await chat.request("GET", `/v1/groups/${id}`), true);
is<API.ListMembersResponse>()(await chat.request("GET", `/v1/groups/${id}/members?cursor=${id}`), true);
is<API.Update>()(await chat.request(method, `/v1/conversations/${id}/pins/${id}`), true);
is<API.Presence[]>()((await chat.request("POST", "/v1/presence", { user_ids: [id] })).presence, true);
is<string>()(await chat.request("GET", "/v1/users/me/export"), true);
is<number>()((await chat.request<{ count: number }>("GET", path)).count, true);
const unknown = await chat.request("POST", "/v2/later", { anything: 1 });
is<martlet.UntypedBody>()(unknown, true);

// @ts-expect-error: this route has no such field.
(await chat.request("GET", `/v1/groups/${id}/invites`)).members;
// @ts-expect-error: user_ids is a list.
await chat.request("POST", "/v1/presence", { user_ids: "bob" });
// @ts-expect-error: approve_joins is a flag.
await chat.request("PATCH", `/v1/groups/${id}`, { settings: { approve_joins: "yes" } });

// Frames

declare const frame: API.ServerFrame;
if (frame.type === "message") is<number>()(frame.seq, true);
export const typing: API.ClientFrame = { type: "typing", conversation_id: id, state: "started" };
// @ts-expect-error: only the server sends this frame.
export const pong: API.ClientFrame = { type: "pong" };
