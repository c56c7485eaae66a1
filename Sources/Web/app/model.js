// @ts-nocheck
// What the page knows: the list of conversations and the messages around the place that is being read.
// Events of martlet.js change it; the views read it and draw themselves when it calls back.

import { filesOf, forgetPlain, keepFiles } from "./files.js";
import { t } from "./i18n.js";
import { directConversation } from "martlet";
import { loadView, saveView } from "./saved-view.js";
import { plain } from "./ui.js";

/** How many messages of a conversation are kept, and so are on the page; scrolling fetches the others again. */
const WINDOW = 220;
const PAGE = 60;
const RANK = { waiting: 0, sent: 1, delivered: 2, read: 3 };
/** Larger groups offer only these members for mentions. */
const MEMBERS_MAX = 2_000;

const pause = (milliseconds) => new Promise((done) => setTimeout(done, milliseconds));

/** The key of a bubble; it stays the same when a waiting message gets its place. */
export const keyOf = (message) => message.client_message_id ? message.sender_id + " " + message.client_message_id : message.message_id;

/** What martlet.js takes for a conversation. A bare ID could name a user as well as a group. */
export const placeOf = (talk) => talk.kind === "group" ? { group_id: talk.conversation_id } : { user_id: talk.peer_id };

export class Model {
  /**
   * All conversations by id. Their fields are those of the API's rows, and:
   * - `messages`: a part of the conversation without gaps, oldest first;
   * - `hasOlder`, `hasNewer`: whether there are more on either side of it; `isFresh`: whether it was compared with the server;
   * - `late`: what came while a page was on its way, and fits nowhere yet;
   * - `waiting`: own messages without a place;
   * - `ticks`: how far everybody else has come;
   * - `divider`: the seq of the first message that was unread when the conversation was opened;
   * - `found`: the message to scroll to and highlight, with the `query` that found it, if any;
   * - `group`: the response of `groups.get`, or null if the user is not a member; `requests`: who waits for approval;
   * - `replyTo`, `mentioned`: the message that the draft answers, and the names and IDs that it mentions;
   * - `security`: the response of `encryption.conversation`; `securityChanges` counts the reasons to ask again;
   * - `arrivals`, `viewedSeq`: who has joined an encrypted group in the lines that the user has had, and where those end;
   * - `isPromised`: the page has announced encryption, and the user has not agreed to plaintext since;
   * - `mentionSeq`: the last message that mentioned the user.
   */
  talks = new Map();
  presence = new Map();
  /** The IDs of the people whom the user has blocked. */
  blocks = new Set();
  /** The server's limits. @type {Record<string, number>} */
  limits = {};
  state = "connecting";
  /** The result of `encryption.status`, once it is known. @type {string | undefined} */
  keys = undefined;
  encryptsByDefault = false;
  /** The result of `encryption.newDevices`. @type {{ device_id: string, has_keys: boolean, timestamp: number }[]} */
  newDevices = [];
  /** True once there has been no node for three seconds. */
  isCutOff = false;
  isListed = false;
  /** True once the person is signed out: from then on nothing is kept on this device. */
  isOver = false;
  /** Called with every message of somebody else that is new. @type {((talk: any, message: any) => void) | undefined} */
  onNews = undefined;
  /** Called when the user has read up to a seq, on any device. @type {((talk: any, seq: number) => void) | undefined} */
  onRead = undefined;

  #views = new Set();
  #isStale = false;
  #isDrawing = false;
  #quotes = new Map();
  #watching = { ids: "", stop: () => {} };

  constructor(chat, storage) {
    this.chat = chat;
    this.storage = storage;
    this.me = chat.user_id;
    filesOf(chat, storage);
    this.#restore();
    const on = (event, work) => chat.on(event, (value) => {
      work.call(this, value);
      this.changed();
    });
    on("state", this.#state);
    on("message", this.#message);
    on("outgoing", this.#outgoing);
    on("receipt", this.#receipt);
    on("update", this.#update);
    on("typing", this.#typing);
    on("presence", this.#presence);
    on("conversation", (row) => this.#row(row));
    on("group", this.#group);
    on("profile", () => {});
    on("encryption", this.#encryption);
    on("restored", ({ conversation_id }) => this.#reload(this.talks.get(conversation_id)));
    on("gone", ({ conversation_id, up_to_seq }) => this.#cut(this.talks.get(conversation_id), up_to_seq));
    for (const item of chat.outgoing()) this.#outgoing(item);
    this.#state(chat.state);
  }

  /** Calls `view` after changes; the answer ends that. */
  observe(view) {
    this.#views.add(view);
    return () => this.#views.delete(view);
  }

  /** Draws at once; in a burst of changes so often that half of the time is left for other work. */
  changed() {
    this.#save();
    this.#isStale = true;
    if (!this.#isDrawing) this.#draw();
  }

  async #draw() {
    this.#isDrawing = true;
    while (this.#isStale) {
      this.#isStale = false;
      const began = performance.now();
      for (const view of this.#views) view();
      // The views do their work after this task.
      await pause(0);
      await pause(Math.min(performance.now() - began, 250));
    }
    this.#isDrawing = false;
  }

  // What there is

  /** The conversation with a person, also before anybody has written. */
  withPerson(user_id) {
    const conversation_id = directConversation(this.me, user_id);
    return this.talks.get(conversation_id) ??
      this.#row({ conversation_id, kind: "direct", peer_id: user_id, title: user_id });
  }

  /** A conversation by its id, fetched if it is not in the list yet. */
  async meet(conversation_id) {
    return this.talks.get(conversation_id) ?? this.#row(await this.chat.conversation({ conversation_id }));
  }

  /** Asks for what the list does not tell, such as pinned messages. */
  refresh = async (talk) => this.apply(await this.chat.conversation(talk));

  /** Fetches a group's settings, first members and join requests. */
  async loadGroup(talk) {
    const number = talk.groupLoads = (talk.groupLoads ?? 0) + 1;
    talk.isGroupFresh = true;
    try {
      const group = await this.chat.groups.get(talk).catch((error) => error.code === "not_member" ? null : Promise.reject(error));
      const waiting = group && group.role !== "member" && await this.chat.request("GET", `/v1/groups/${talk.conversation_id}/requests?limit=100`);
      if (number === talk.groupLoads) Object.assign(talk, { group, requests: waiting?.requests ?? [] }, group && { avatar: group.avatar });
    } catch {
      setTimeout(() => {
        talk.isGroupFresh = false;
        this.changed();
      }, 5_000);
    }
    this.changed();
  }

  /** The members beyond the first page too. They are kept until the group changes. */
  members(talk) {
    const load = async () => {
      const all = [];
      let cursor;
      do {
        const page = await this.chat.groups.members(talk, { limit: 100, cursor });
        all.push(...page.members);
        cursor = page.next_cursor;
      } while (cursor && all.length < MEMBERS_MAX);
      return this.chat.people(all.map(({ user_id }) => user_id));
    };
    return talk.everyone ??= load().catch(() => (talk.everyone = undefined, []));
  }

  async loadSecurity(talk) {
    const number = talk.securityLoads = (talk.securityLoads ?? 0) + 1;
    const security = await this.chat.encryption.conversation(placeOf(talk)).catch(() => {});
    if (!security || number !== talk.securityLoads) return;
    const before = talk.security;
    Object.assign(talk, { security }, security.encrypted && { encrypted: true }, security.by_default && { isPromised: true });
    if (before?.waiting.includes(this.me) && !security.waiting.includes(this.me)) this.#retry(talk.waiting, "not_admitted");
    if (before?.changed.length && !security.changed.length) this.#retry(talk.waiting, "keys_changed");
    this.changed();
  }

  /** The user has seen these notices. */
  async acknowledge(talk, notices) {
    await this.chat.encryption.acknowledge(placeOf(talk), notices.map(({ id }) => id));
    if (notices.some(({ kind }) => kind === "keys_changed")) this.recheckSenders();
    await this.loadSecurity(talk);
  }

  /** Call this when the user has accepted somebody's keys. */
  recheckSenders = () => {
    for (const talk of this.talks.values()) {
      if (talk.messages.some(({ unverified }) => unverified === "keys_changed")) this.#reload(talk);
    }
  };

  /** Encrypts a new group at once, if every member can read it. */
  async encryptIfPossible({ group_id }) {
    if ((await this.chat.encryption.conversation({ group_id })).by_default) await this.chat.encrypt({ group_id });
  }

  async loadNewDevices() {
    this.newDevices = await this.chat.encryption.newDevices().catch(() => []);
    this.changed();
  }

  get hasEncryptedChats() {
    return [...this.talks.values()].some(({ encrypted }) => encrypted);
  }

  /** Sends the messages again that failed for a reason that has ended. */
  #retry(items, code) {
    for (const { error, client_message_id } of items) {
      if (error?.code === code) this.chat.retry(client_message_id).catch(() => {});
    }
  }

  async loadBlocks() {
    const ids = [];
    let cursor;
    do {
      const page = await this.chat.account.blocks({ limit: 100, cursor });
      ids.push(...page.blocks.map(({ user_id }) => user_id));
      cursor = page.next_cursor;
    } while (cursor);
    this.blocks = new Set(ids);
    this.changed();
  }

  async block(user_id, isBlocked) {
    await this.chat.account[isBlocked ? "block" : "unblock"](user_id);
    this.blocks[isBlocked ? "add" : "delete"](user_id);
    // The other person may still block this user, which the next refresh or send reveals.
    this.withPerson(user_id).blocked = false;
    this.changed();
  }

  /** Takes over a row that a request has answered. */
  apply(row) {
    this.#row(row);
    this.changed();
  }

  isDeleted = (user_id) => !!this.chat.person(user_id).deleted;
  name = (user_id) => this.isDeleted(user_id) ? t("Deleted account") : plain(this.chat.person(user_id).name);
  nameOrYou = (user_id) => user_id === this.me ? t("You") : this.name(user_id);
  firstName = (user_id) => this.isDeleted(user_id) ? this.name(user_id) : this.name(user_id).split(" ")[0];

  title(talk) {
    if (talk.kind === "group") return plain(talk.title) || t("Group");
    if (talk.peer_id === this.me) return t("Notes to myself");
    const name = this.name(talk.peer_id);
    return (name === talk.peer_id && plain(talk.title)) || name || talk.peer_id;
  }

  /** The list, pinned first, then the latest. */
  listed(isArchived = false) {
    const time = (talk) => Math.max(talk.last_message_at ?? 0, talk.waiting.at(-1)?.timestamp ?? 0);
    return [...this.talks.values()]
      .filter((talk) => time(talk) && !talk.deleted && !!talk.archived === isArchived)
      .sort((a, b) => Number(!!b.pinned) - Number(!!a.pinned) || time(b) - time(a));
  }

  get unread() {
    let sum = 0;
    for (const talk of this.talks.values()) if (!talk.archived && !this.isMuted(talk)) sum += talk.unread_count;
    return sum;
  }

  isMuted = (talk) => (talk.muted_until ?? 0) > Date.now();
  typists = (talk) => [...talk.typists.keys()].map(this.name);

  // What the reader does

  /** Fetches the list; later on only its beginning, as events tell the rest. */
  async list() {
    const unlisted = new Set(this.listed());
    let cursor;
    do {
      const rows = await this.chat.conversations({ limit: 100, cursor });
      for (const row of rows) unlisted.delete(this.#row(row));
      cursor = this.isListed ? undefined : rows.next_cursor;
      if (rows.next_cursor && !cursor) unlisted.clear();
      this.changed();
    } while (cursor);
    // A restore from a backup can lose a whole conversation that the page still has.
    for (const talk of unlisted) this.refresh(talk).catch(({ code }) => code === "not_found" && this.#reload(talk));
    this.isListed = true;
    this.changed();
  }

  /** Shows a conversation from the message that was found, from its first unread message, or from its end. */
  async open(talk) {
    const unread = talk.unread_count;
    talk.divider = undefined;
    talk.isOpening = true;
    talk.isGroupFresh = false;
    this.refresh(talk).catch(() => {});
    try {
      if (talk.found) await this.around(talk, talk.found.message_id);
      else if (unread > PAGE - 10) await this.around(talk, talk.last_seq - unread + 1);
      else if (!talk.isFresh || talk.hasNewer) await this.newest(talk);
    } finally {
      if (unread) talk.divider = talk.hasNewer ? talk.last_seq - unread + 1 : firstUnread(talk, unread, this.me);
      talk.isOpening = false;
      this.changed();
    }
  }

  /** Scrolls an open conversation to a message, which is fetched if necessary. Without a query, the highlight fades. */
  async reveal(talk, message_id, query) {
    const isLoaded = () => talk.messages.some((message) => message.message_id === message_id);
    talk.found = { message_id, query };
    if (!isLoaded()) await this.around(talk, message_id);
    this.changed();
    if (!isLoaded()) throw { code: "not_found" };
  }

  newest = (talk) => this.#load(talk, { limit: PAGE });
  around = (talk, place) => this.#load(talk, { limit: PAGE, around: place });

  older(talk) {
    const first = talk.messages[0]?.seq;
    return first && talk.hasOlder && this.#load(talk, { limit: PAGE, around: Math.max(1, first - PAGE / 2) }, "older");
  }

  newer(talk) {
    const last = talk.messages.at(-1)?.seq;
    return last && talk.hasNewer && this.#load(talk, { limit: PAGE, around: last + PAGE / 2 }, "newer");
  }

  /** One request at a time for each conversation: two pages that overlap would cut each other short. */
  #load(talk, options, side) {
    if (talk.loading && side) return talk.loading;
    const load = async () => {
      await talk.loading;
      const known = talk.last_seq, page = await this.chat.history(talk, options);
      // The server has less than it had, as after a restore.
      if ((page.newest_seq ?? 0) < known) this.#discard(talk, page.newest_seq ?? 0);
      page.forEach(forgetPlain);
      this.#join(talk, page.sort((a, b) => a.seq - b.seq), page.newest_seq ?? 0, side);
    };
    const loading = load().finally(() => {
      if (talk.loading === loading) talk.loading = undefined;
      // `open` draws once it knows where to scroll to.
      if (!talk.isOpening) this.changed();
    });
    talk.loading = loading;
    return loading;
  }

  #join(talk, page, newest, side) {
    const own = talk.messages;
    const first = own[0]?.seq, last = own.at(-1)?.seq;
    const isApart = !own.length || !page.length || page[0].seq > last + 1 || page.at(-1).seq < first - 1;
    const bySeq = new Map(isApart ? [] : own.map((message) => [message.seq, message]));
    for (const message of page) bySeq.set(message.seq, this.#latest(bySeq.get(message.seq), message));
    let all = [...bySeq.values()].sort((a, b) => a.seq - b.seq);
    // What came while the page was on its way belongs after it.
    for (const message of [...own, ...talk.late].sort((a, b) => a.seq - b.seq)) {
      if (message.seq === (all.at(-1)?.seq ?? newest) + 1) all.push(message);
    }
    talk.late = [];
    if (side === "older") talk.hasOlder = all[0]?.seq < first;
    else if (isApart) talk.hasOlder = all[0]?.seq > 1;
    if (all.length > WINDOW && side === "older") all = all.slice(0, WINDOW);
    if (all.length > WINDOW) {
      all = all.slice(-WINDOW);
      talk.hasOlder = true;
    }
    const end = all.at(-1)?.seq ?? 0;
    talk.hasNewer = end < Math.max(newest, talk.last_seq) && !(side === "newer" && end === last);
    talk.messages = all;
    talk.isFresh = true;
  }

  /** A page can be older than a receipt that came while it was on its way. */
  #latest(known, message) {
    return known && RANK[known.status] > RANK[message.status] ? { ...message, status: known.status } : message;
  }

  send(talk, text, options) {
    talk.divider = talk.found = undefined;
    if (talk.hasNewer) this.newest(talk).catch(() => {});
    const promised = (talk.encrypted || talk.isPromised) && { require_encryption: true };
    // A refusal is shown at the bubble, by the `outgoing` event.
    this.chat.send(placeOf(talk), text, { ...options, ...promised }).catch(() => {});
  }

  read(talk, seq) {
    const isNew = talk.unread_count > 0 && seq > (talk.readSeq ?? 0);
    if (!isNew && !talk.marked_unread) return;
    if (talk.marked_unread) this.chat.set(talk, { marked_unread: false }).catch(() => {});
    talk.marked_unread = false;
    if (isNew) {
      talk.readSeq = seq;
      this.chat.read({ conversation_id: talk.conversation_id, seq });
      this.onRead?.(talk, seq);
      this.#recount(talk);
    }
    this.changed();
  }

  /** Lowers the unread count to what comes after `readSeq`. A row from the server can be older than the receipt. */
  #recount(talk) {
    const seq = talk.readSeq ?? 0, { messages } = talk;
    const uncounted = messages.filter((m) => m.seq > seq && !counts(m, this.me)).length;
    talk.unread_count = Math.max(0, Math.min(talk.unread_count, talk.last_seq - seq - uncounted));
  }

  /** The message that another one answers; undefined until it is there. */
  quoted(talk, message_id) {
    const near = talk.messages.find((message) => message.message_id === message_id) ?? this.#quotes.get(message_id);
    if (near || this.#quotes.has(message_id)) return near;
    this.#quotes.set(message_id, undefined);
    this.chat.history(talk, { around: message_id, limit: 1 }).then((page) => {
      page.forEach(forgetPlain);
      this.#quotes.set(message_id, page.find((message) => message.message_id === message_id));
      this.changed();
    }, () => this.#quotes.delete(message_id));
  }

  /** Presence of those who can be seen on the page. */
  watch(user_ids) {
    const ids = [...new Set(user_ids)].slice(0, 150).sort();
    if (ids.join() === this.#watching.ids) return;
    this.#watching.stop();
    this.#watching = { ids: ids.join(), stop: this.chat.watch(ids) };
  }

  // What happens

  #state(state) {
    this.state = state;
    clearTimeout(this.cutOff);
    if (state === "online") {
      this.isCutOff = false;
      this.list().catch(() => {});
      this.loadBlocks().catch(() => {});
      this.chat.encryption.status().then((keys) => (this.keys = keys, this.loadNewDevices()), () => {});
    } else if (state === "connecting") {
      this.cutOff = setTimeout(() => {
        this.isCutOff = true;
        this.changed();
      }, 3_000);
    }
  }

  #encryption({ kind, status, conversation_id }) {
    const talk = this.talks.get(conversation_id);
    if (kind === "status") this.keys = status;
    if (kind === "device_added" || this.newDevices.length) this.loadNewDevices();
    if (status === "ready") this.#retry(this.chat.outgoing(), "keys_locked");
    if (talk) talk.securityChanges = (talk.securityChanges ?? 0) + 1;
    if (kind !== "readable" && status !== "ready") return;
    for (const each of conversation_id ? [talk] : this.talks.values()) {
      if (each?.messages.some(({ unreadable }) => unreadable)) this.#reload(each);
    }
    if (!conversation_id) this.list().catch(() => {});
  }

  /** Discards what is known of a conversation's messages. */
  #discard(talk, last_seq) {
    Object.assign(talk, { messages: [], last_seq, readSeq: 0, ticks: { delivered: 0, read: 0 }, hasOlder: true, hasNewer: false, isFresh: false });
    this.#quotes.clear();
  }

  #reload(talk) {
    if (!talk) return;
    this.#discard(talk, 0);
    Object.assign(talk, { isGroupFresh: false, securityChanges: (talk.securityChanges ?? 0) + 1 });
    const lost = { last_message_at: 0, last_message_preview: "", unread_count: 0 };
    this.refresh(talk).catch(({ code }) => code === "not_found" && Object.assign(talk, lost)).then(() => this.newest(talk)).catch(() => {});
  }

  #row(row) {
    let talk = this.talks.get(row.conversation_id);
    if (!talk) {
      talk = {
        title: "", unread_count: 0, last_seq: 0, last_message_at: 0, last_message_preview: "", messages: [], waiting: [], late: [], ticks: { delivered: 0, read: 0 },
        typists: new Map(), hasOlder: true, hasNewer: false, isFresh: false,
      };
      this.talks.set(row.conversation_id, talk);
    }
    // A row can be older than the message that came after it was asked for.
    const isOld = row.last_seq < talk.last_seq;
    const { last_seq, last_message_at, last_message_preview, last_message_unverified, unread_count, ...settings } = row;
    Object.assign(talk, isOld ? settings : row, !isOld && "title" in row && { last_message_unverified });
    // The server omits these fields when they are unset. Lists never have `blocked`, and events never have `avatar`.
    if ("pins" in row || "disappearing_ms" in row) talk.blocked = row.blocked;
    // The user may have blocked or unblocked the person on another device.
    if ("pins" in row && !!row.blocked !== this.blocks.has(talk.peer_id)) this.loadBlocks().catch(() => {});
    if ("title" in row && !isOld) talk.avatar = row.avatar;
    if (!("muted_until" in row) && "pinned" in row) talk.muted_until = undefined;
    if (talk.readSeq) this.#recount(talk);
    if (row.deleted || row.cleared_seq) this.#cut(talk, row.cleared_seq ?? talk.last_seq);
    else talk.deleted = false;
    return talk;
  }

  #cut(talk, seq) {
    if (!talk || !talk.messages.some((message) => message.seq <= seq)) return;
    talk.messages = talk.messages.filter((message) => message.seq > seq);
    talk.hasOlder = false;
  }

  #talkOf(message) {
    const isGroup = message.recipient_type === "group";
    const peer_id = message.sender_id === this.me ? message.recipient_id : message.sender_id;
    const conversation_id = message.conversation_id ??
      (isGroup ? message.recipient_id : directConversation(this.me, peer_id));
    const known = this.talks.get(conversation_id);
    // An event does not say whether its conversation is a group, but a message does.
    if (known) return known.kind === "group" && message.recipient_type === "user" ? Object.assign(known, { kind: "direct", peer_id }) : known;
    if (isGroup) this.chat.conversation({ conversation_id }).then((row) => this.apply(row), () => {});
    return this.#row({ conversation_id, kind: isGroup ? "group" : "direct", ...(isGroup ? {} : { peer_id }) });
  }

  #message(message) {
    const talk = this.#talkOf(message);
    const isNew = message.seq > talk.last_seq;
    if (message.encrypted) talk.encrypted = true;
    forgetPlain(message);
    // The first readable message shows that this device has been let in.
    if (talk.security?.waiting.length && !message.unreadable) this.#encryption({ conversation_id: talk.conversation_id });
    // After a broken connection an own message can come back before the answer that it was sent.
    const { client_message_id } = message;
    if (message.mine) talk.waiting = talk.waiting.filter((item) => item.client_message_id !== client_message_id);
    this.#place(talk, message);
    talk.typists.delete(message.sender_id);
    talk.deleted = false;
    if (!isNew) return;
    if (!this.isMuted(talk)) talk.archived = false;
    if (message.sender_id === this.me) talk.unread_count = 0;
    else if (counts(message, this.me)) {
      talk.unread_count += 1;
      if (message.mentions?.includes(this.me)) talk.mentionSeq = message.seq;
      this.onNews?.(talk, message);
    }
  }

  /** Puts a message at its place, if that is within the part that is shown. */
  #place(talk, message) {
    if (message.mine) {
      // Others may have read it before this page knew its place.
      const { read, delivered } = talk.ticks;
      message = { ...message, status: message.seq <= read ? "read" : message.seq <= delivered ? "delivered" : "sent" };
    }
    if (message.seq >= talk.last_seq) {
      talk.last_seq = message.seq;
      talk.last_message_at = message.timestamp;
      if (message.message_type !== "system") {
        Object.assign(talk, { last_message_preview: listedText(message), last_message_unverified: message.unverified });
      }
    }
    const all = talk.messages, last = all.at(-1)?.seq ?? 0;
    if (talk.hasNewer || !talk.isFresh && message.seq > last + 1) return void (talk.loading && talk.late.push(message));
    let at = all.length;
    while (at > 0 && all[at - 1].seq > message.seq) at--;
    const isKnown = all[at - 1]?.seq === message.seq;
    if (at === 0 && all.length && talk.hasOlder) return;
    talk.messages = isKnown
      ? all.with(at - 1, this.#latest(all[at - 1], message))
      : [...all.slice(0, at), message, ...all.slice(at)];
    if (talk.messages.length > WINDOW + PAGE) {
      // Somebody who reads further up keeps what is there; the rest is fetched when it is wanted.
      if (talk.isReadingUp) {
        talk.messages = talk.messages.slice(0, WINDOW);
        talk.hasNewer = true;
      } else {
        talk.messages = talk.messages.slice(-WINDOW);
        talk.hasOlder = true;
      }
    }
  }

  #outgoing(item) {
    const talk = this.#talkOf(item);
    const message = { ...item, mine: true };
    const at = talk.waiting.findIndex(({ client_message_id }) => client_message_id === item.client_message_id);
    if (item.status === "waiting" || item.status === "failed") {
      // A refusal can be the first sign that the user may no longer write here.
      if (item.error && talk.waiting[at]?.status === "waiting") {
        talk.blocked ||= item.error.code === "blocked";
        talk.isGroupFresh = false;
        this.#encryption({ conversation_id: talk.conversation_id });
      }
      talk.waiting = at < 0 ? [...talk.waiting, message] : talk.waiting.with(at, message);
      return;
    }
    if (at >= 0) talk.waiting = talk.waiting.toSpliced(at, 1);
    if (item.status === "discarded") return;
    talk.isPromised = false;
    keepFiles(item);
    this.#place(talk, { ...message, files: undefined, conversation_id: talk.conversation_id });
    talk.unread_count = 0;
  }

  #receipt({ conversation_id, seq, status, all, user_id }) {
    const talk = this.talks.get(conversation_id);
    if (!talk) return;
    if (user_id === this.me) {
      if (status === "read") {
        talk.readSeq = Math.max(seq, talk.readSeq ?? 0);
        this.onRead?.(talk, seq);
        this.#recount(talk);
      }
    } else if (all) {
      talk.ticks[status] = Math.max(seq, talk.ticks[status]);
      const isBehind = (m) => m.mine && m.seq <= seq && RANK[m.status] < RANK[status];
      if (talk.messages.some(isBehind)) talk.messages = talk.messages.map((m) => isBehind(m) ? { ...m, status } : m);
    }
  }

  #update(update) {
    const talk = this.talks.get(update.conversation_id);
    if (!talk) return;
    if (update.change !== "edited" && update.change !== "reaction") this.refresh(talk).catch(() => {});
    if (!["edited", "reaction", "deleted"].includes(update.change)) return;
    const quote = this.#quotes.get(update.message_id);
    if (quote) this.#quotes.set(update.message_id, altered(quote, update));
    if (talk.replyTo?.message_id === update.message_id) talk.replyTo = update.change === "deleted" ? undefined : altered(talk.replyTo, update);
    const at = talk.messages.findIndex((message) => message.message_id === update.message_id);
    if (at >= 0) {
      if (update.change === "deleted" && update.for === "me") talk.messages = talk.messages.toSpliced(at, 1);
      else talk.messages = talk.messages.with(at, altered(talk.messages[at], update));
    }
    if (update.seq !== talk.last_seq) return;
    if (update.change === "deleted") talk.last_message_preview = "";
    if (update.change === "edited" && at < 0) this.refresh(talk).catch(() => {});
    else if (update.change === "edited") talk.last_message_preview = listedText(talk.messages[at]);
  }

  /** The server sends no event for a block, but a block hides the person's presence. */
  #presence(presence) {
    const before = this.presence.get(presence.user_id), talk = this.talks.get(directConversation(this.me, presence.user_id));
    const isHidden = ({ status, last_seen }) => status !== "online" && !last_seen;
    this.presence.set(presence.user_id, presence);
    if (before && talk?.isFresh && isHidden(before) !== isHidden(presence)) this.refresh(talk).catch(() => {});
  }

  #typing({ conversation_id, user_id, state }) {
    const talk = this.talks.get(conversation_id);
    if (!talk || user_id === this.me) return;
    clearTimeout(talk.typists.get(user_id));
    talk.typists.delete(user_id);
    if (state !== "started") return;
    talk.typists.set(user_id, setTimeout(() => {
      talk.typists.delete(user_id);
      this.changed();
    }, 6_000));
  }

  #group(event) {
    const conversation_id = event.conversation_id ?? event.group_id;
    const talk = event.actor && directConversation(this.me, event.actor) === conversation_id
      ? this.withPerson(event.actor)
      : this.#talkOf({ conversation_id, recipient_type: "group", recipient_id: conversation_id });
    if (event.event === "encrypted") talk.encrypted = true;
    // Somebody who was just added gets into the encrypted group a moment later.
    for (const delay of [0, 1_500]) setTimeout(() => (this.#encryption({ conversation_id }), this.changed()), delay);
    if (event.name) talk.title = event.name;
    if (event.event === "picture") talk.avatar = event.avatar;
    // In an encrypted chat, the timer also depends on the member's commit that follows the event.
    if (event.event === "disappearing" && !talk.encrypted) talk.disappearing_ms = event.disappearing_ms;
    else if (event.event === "disappearing") for (const delay of [0, 1_500]) setTimeout(() => this.refresh(talk).catch(() => {}), delay);
    talk.isGroupFresh = false;
    talk.everyone = undefined;
    // The server does not replay the edits and deletions made while this user was not a member.
    const isBack = ["added", "joined"].includes(event.event) && (event.user_ids ?? [event.actor]).includes(this.me);
    if (isBack && talk.messages.some(({ seq }) => seq < event.seq - 1)) {
      Object.assign(talk, { messages: [], hasOlder: true, isFresh: false });
      this.newest(talk).catch(() => {});
    }
    this.#place(talk, {
      ...event, conversation_id, sender_id: event.actor, message_type: "system", content: JSON.stringify(event),
      // The `message_id` of a pin event is that of the pinned message.
      message_id: `${conversation_id} ${event.seq}`,
    });
  }

  // What a reload begins with

  #restore() {
    for (const { messages, members, ...row } of loadView(this.storage, this.me)) {
      messages.forEach(forgetPlain);
      this.#row(row).messages = messages.map((message) => ({ ...message, sender: this.chat.person(message.sender_id) }));
    }
  }

  /** @type {any} */
  #saving = 0;
  #save() {
    // `pagehide` saves what changes in the last moment.
    if (!this.#saving) this.#saving = setTimeout(this.saveNow, 400);
  }

  saveNow = () => {
    if (this.isOver) return;
    clearTimeout(this.#saving);
    this.#saving = 0;
    saveView(this.storage, this.me, this.listed());
  };
}

/** Whether a message counts as unread. */
const counts = (message, me) => message.sender_id !== me && message.message_type !== "system";

function firstUnread(talk, unread, me) {
  let left = unread;
  for (let at = talk.messages.length - 1; at >= 0; at--) {
    if (!counts(talk.messages[at], me)) continue;
    if (--left === 0) return talk.messages[at].seq;
  }
  return talk.messages.find((message) => counts(message, me))?.seq;
}

/** A message's preview in the form of the server's list. */
const listedText = (message) => message.before_encryption ? "[encrypted]" : message.message_type === "text" ? (message.content ?? "").slice(0, 200) : `[${message.message_type}]`;

function altered(message, update) {
  if (update.change === "edited") {
    if (message.unreadable || !!message.encrypted !== !!update.encrypted || update.encrypted && update.user_id !== message.sender_id) return message;
    return { ...message, content: update.content, text: message.message_type === "text" ? update.content : "", edited_at: update.edited_at };
  }
  if (update.change === "deleted") return { ...message, deleted: true, text: "", content: undefined, media: undefined, reactions: [] };
  const others = (message.reactions ?? [])
    .map(({ emoji, user_ids }) => ({ emoji, user_ids: user_ids.filter((id) => id !== update.user_id) }))
    .filter(({ user_ids }) => user_ids.length);
  if (!update.emoji) return { ...message, reactions: others };
  const same = others.findIndex(({ emoji }) => emoji === update.emoji);
  const more = { emoji: update.emoji, user_ids: [...(others[same]?.user_ids ?? []), update.user_id] };
  return { ...message, reactions: same < 0 ? [...others, more] : others.with(same, more) };
}
