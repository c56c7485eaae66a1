// @ts-nocheck
// The web chat of a Martlet node. It talks to the cluster through martlet.js only.

import { connect, server } from "martlet";
import { Component, html, render } from "preact";
import { followCalls, loadCalls } from "./features/calls/index.js";
import { Chats, followJoinRequests } from "./features/chat-list/index.js";
import { followDrafts } from "./features/composer/index.js";
import { OpenConversation } from "./features/conversation/index.js";
import { loadEmoji } from "./features/emoji/index.js";
import { followEncryption, ReplacedCodePrompt, UnlockPrompt } from "./features/encryption/index.js";
import { NewGroup } from "./features/groups/index.js";
import { mayBeExport, openImport, recoverImports } from "./features/import/index.js";
import { incompleteInvite, isNewTo, joinByInvite, tellInviter } from "./features/links/index.js";
import { followMessages, followReactions, forgetSubscription, Notifier, worker } from "./features/notifications/index.js";
import { followOffline } from "./features/offline/index.js";
import { ChatSearch } from "./features/search/index.js";
import { shareProblem } from "./features/share/index.js";
import { afterSignIn, deviceName, Suspended, Welcome } from "./features/sign-in/index.js";
import { addChat, applyServer, chatWith, followActions, followConnection, followEvents, followNames, followRetention, followView, forgetView, highlight, meet, openConversation, reveal } from "./features/sync/index.js";
import { followUpdates } from "./features/updates/index.js";
import { followVoice, VoiceBar } from "./features/voice/index.js";
import * as additions from "./kinds.js";
import { clearDeviceStore, openDeviceStore } from "./lib/device-store.js";
import { reason } from "./lib/errors.js";
import { filesOf } from "./lib/file-links.js";
import { language, loadLanguage, t } from "./lib/i18n.js";
import { inviteCodeIn } from "./lib/links.js";
import { BASE, SiteStorage, SUFFIX, withKey } from "./lib/site.js";
import { serverName } from "./lib/text.js";
import { followTextSize } from "./lib/text-size.js";
import { dayOf } from "./lib/times.js";
import { unreadTotal } from "./state/conversations.js";
import { focusOn, isComposing, isNarrow } from "./ui/input.js";
import { registry } from "./ui/kinds.js";
import { lazy, loadScreens, OnDemand, onDemand, provideScreens } from "./ui/lazy.js";
import { navigate, onNavigation } from "./ui/navigation.js";
import { Overlays, toast, toastError } from "./ui/overlays.js";
import { RehearsalBar } from "./ui/rehearsal.js";
import { ServerLogo } from "./ui/server-logo.js";
import { Session } from "./ui/session.js";

provideScreens(onDemand(() => import("./screens.js"), "chat-info"));
Object.assign(registry, additions);
const NewChat = lazy("NewChat"), Settings = lazy("Settings");
const loadShare = onDemand(() => import("./features/share/screens.js"));

const query = new URLSearchParams(location.search);

const inviteCode = () => inviteCodeIn(query.get("invite"));
const noStorage = () => t("This browser's storage isn't responding. Reload the page.");

/** `/?new` is another person, in this tab only: nothing of theirs is where other tabs look. */
function place() {
  if (!query.has("new")) return { storage: new SiteStorage(localStorage), store: "martlet chat" + SUFFIX };
  const storage = new SiteStorage(sessionStorage);
  const id = storage.getItem("martlet tab") ?? crypto.getRandomValues(new Uint32Array(2)).join("");
  storage.setItem("martlet tab", id);
  return { storage, store: "martlet tab " + id };
}

class App extends Component {
  place = place();
  // What the server said the last time holds until it answers.
  state = { phase: "starting", panel: undefined, server: JSON.parse(this.place.storage.getItem("martlet server") ?? "null"), notice: "", share: query.get("share") };

  componentDidMount() {
    server(BASE.href).then((answer) => {
      // A server that has encrypted by default cannot take that back.
      const about = this.state.server?.encryption?.default ? { ...answer, encryption: { ...answer.encryption, default: true } } : answer;
      this.setState({ server: about }, this.repairPush);
      if (!this.session) return;
      applyServer(this.session, about);
      this.place.storage.setItem("martlet server", JSON.stringify(about));
    }, () => {});
    // A file that misses its goal must not replace the page.
    addEventListener("drop", this.dropped);
    for (const event of ["dragover", "drop"]) addEventListener(event, (drag) => drag.preventDefault());
    onNavigation(this.route);
    addEventListener("languagechosen", () => {
      keepLanguage();
      this.setState({});
    });
    addEventListener("keydown", this.pressed);
    document.addEventListener("visibilitychange", () => {
      if (document.hidden) return;
      this.repairPush();
      if (this.openID) this.notifier.clear(this.openID, 0);
      // The service worker may have set another count meanwhile.
      this.badge = undefined;
      this.changed();
    });
    navigator.permissions?.query({ name: "notifications" }).then((status) => (this.permission = status).onchange = this.repairPush, () => {});
    navigator.serviceWorker?.addEventListener("message", ({ data }) => {
      if (data.type === "subscription_changed") this.repairPush();
      if (data.type !== "open" || !data.conversation_id) return;
      if (this.session) meet(this.session, data.conversation_id).then(this.open, () => {});
      // A page that is still starting opens the chat in its address.
      else history.replaceState(null, "", location.pathname + location.search + "#" + data.conversation_id);
    });
    const token = new URLSearchParams(location.hash.slice(1)).get("token");
    if (token) history.replaceState(null, "", location.pathname + location.search);
    this.signIn(token ? { token } : {}).catch((error) => {
      const isNew = ["no_session", "signed_out"].includes(error.code);
      this.setState({ phase: error.code === "suspended" ? "suspended" : "welcome", notice: isNew ? "" : reason(error, { storage_failed: noStorage() }) });
    });
  }

  signIn = async (options) => {
    // A stored session opens at once, even offline. Only the server can say whose a token is.
    const patience = options.token ? 20_000 : 0;
    const encryption = this.state.server?.encryption?.default ? "required" : "adaptive";
    const chat = await connect({ ...options, url: BASE.href, store: this.place.store, patience, encryption, new_account: true, search_index: true, device_name: deviceName() });
    // A session that has only ended leaves drafts and settings for its user.
    const before = this.place.storage.getItem("martlet user");
    if ((before ?? chat.user_id) !== chat.user_id) this.forget();
    // Earlier releases left this store behind when they signed out.
    if (!before && !query.has("new")) clearDeviceStore();
    this.place.storage.setItem("martlet user", chat.user_id);
    const notifier = this.notifier = new Notifier(chat, this.place.storage);
    const session = this.session = new Session(chat, this.place.storage, { onNews: (talk, message) => announce(talk, message), onRead: (id, seq) => notifier.clear(id, seq) });
    const announce = followMessages(session, notifier);
    filesOf(chat, this.place.storage);
    if (!query.has("new")) openDeviceStore(session.signal);
    const keepCopies = query.has("new") ? undefined : followOffline(session);
    for (const follow of [followNames, followView, followDrafts, followEvents, followActions, followEncryption, followJoinRequests, followConnection, followRetention, followCalls, followVoice]) follow(session);
    followReactions(session, notifier);
    // A reload would lose a backend's token.
    if (!options.token) followUpdates(session);
    applyServer(session, this.state.server);
    session.subscribe(this.changed, { isLate: true });
    worker.then((registration) => registration?.active?.postMessage({ type: "encryption" }));
    this.repairPush();
    let hasWarned = false;
    chat.on("state", (state) => {
      this.repairPush();
      if (this.isLeaving) return;
      if (state === "online" && chat.was_restored && !hasWarned) {
        hasWarned = true;
        toast(t("Another copy of this device's data was signed in. If you didn't restore a backup, reset encryption."), { stays: true });
      }
      if (chat.error?.code === "suspended") this.setState({ phase: "suspended" });
      else if (state === "signed_out" && (chat.error?.removed || chat.error?.code === "gone")) this.leave(t("You were signed out on this device."));
      else if (state === "signed_out") this.leave(t("You were signed out on this device.") + " " + t("Sign in again to continue."), true);
    });
    if (this.state.server) this.place.storage.setItem("martlet server", JSON.stringify(this.state.server));
    this.setState({ phase: "chat", notice: "" });
    // Until now, the address had to carry a share through single sign-on.
    if (query.has("share")) this.removeQuery("share");
    this.route();
    afterSignIn(session, options);
    recoverImports(session);
    preload(() => loadScreens().finally(keepCopies).then(loadEmoji));
    if (query.has("invite")) this.join(inviteCode(), options);
  };

  /** A browser has one subscription for the page, so a `?new` tab must not take it over by itself. */
  repairPush = () => {
    this.notifier?.refresh();
    if (this.session?.chat.state === "online" && !query.has("new")) this.notifier.repair();
  };

  removeQuery(name) {
    query.delete(name);
    history.replaceState(history.state, "", BASE.pathname + (query.size ? "?" + query : "") + location.hash);
  }

  /** Opens the conversation that an invite is for. */
  async join(code, { name, oidc }) {
    this.removeQuery("invite");
    if (!code) return toast(incompleteInvite(), { isError: true, stays: true });
    // A friend's invite leads to a chat with them, not to a group.
    if (location.hash.startsWith("#@")) {
      const talk = chatWith(this.session, decodeURIComponent(location.hash.slice(2)));
      if (name || oidc && await isNewTo(this.session, talk)) tellInviter(this.session, talk);
      return;
    }
    try {
      const talk = await joinByInvite(this.session, withKey(code));
      if (talk) this.open(talk);
    } catch (error) {
      // Some invites are only for signing up.
      if (!name) toast(reason(error), { isError: true, stays: true });
    }
  }

  /** Also after the account was deleted: then there is nothing left to sign out of, and the device forgets it. */
  signOut = async (notice = "") => {
    this.isLeaving = true;
    // The end of the connection can overtake the response to a deletion.
    await this.session?.chat.signOut();
    this.leave(notice);
  };

  /** A `?new` tab keeps the name of its store. */
  forget() {
    const { storage } = this.place, tab = storage.getItem("martlet tab");
    forgetSubscription(storage);
    storage.clear();
    if (!tab) clearDeviceStore();
    if (tab) storage.setItem("martlet tab", tab);
  }

  leave(notice, mayReturn = false) {
    this.session?.end();
    this.session = undefined;
    if (mayReturn) forgetView(this.place.storage);
    else this.forget();
    if (mayReturn && !query.has("new")) clearDeviceStore({ keepsDrafts: true });
    document.title = serverName(this.state.server);
    this.showBadge(0);
    this.isLeaving = false;
    history.replaceState(null, "", BASE.pathname + (query.has("new") ? "?new" : ""));
    this.setState({ phase: "welcome", panel: undefined, notice, share: null });
  }

  // Where one is: the conversation in the address, the panel in the browser's history, so that Back closes it.

  route = async () => {
    const { session } = this;
    if (!session) return;
    let panel = history.state?.panel ?? (query.has("link") ? "settings" : undefined);
    let open;
    try {
      const id = decodeURIComponent(location.hash.slice(1));
      open = id.startsWith("@") ? chatWith(session, id.slice(1)) : id && !id.startsWith("key=") ? await meet(session, id) : undefined;
    } catch { /* The conversation of an old address. */ }
    if (open) addChat(session, open);
    openConversation(session, open?.conversation_id);
    // Reactions are not unread, so no receipt clears their notifications.
    if (open) this.notifier.clear(open.conversation_id, 0);
    if (panel === "search" && !open) panel = undefined;
    this.setState({ panel });
  };

  get openID() {
    return this.session?.state.openID;
  }

  go(id, panel, replaces = false) {
    const hash = id ? "#" + id : "";
    // Whether the list is the previous entry of the history.
    // The new entry takes the place of the topmost layer's.
    const layers = history.state?.layer ?? 0;
    const isAboveList = replaces ? !layers && history.state?.isAboveList : layers <= 1 && !this.openID && !this.state.panel;
    navigate({ panel, isOurs: true, isAboveList }, location.pathname + location.search + hash, replaces);
    this.route();
  }

  open = (talk) => {
    const { panel } = this.state;
    addChat(this.session, talk);
    if (talk.conversation_id === this.openID && (!panel || panel === "archive")) focusOn(".composer textarea");
    // Back from a new chat leads to the list, not to the form that began it.
    else this.go(talk.conversation_id, panel === "archive" ? panel : undefined, panel === "new" || panel === "group");
  };

  /** Opens the conversation at a message that a search has found. */
  openHit = async ({ conversation_id, message_id, entry }, words) => {
    try {
      const talk = await meet(this.session, conversation_id), { panel } = this.state;
      if (conversation_id !== this.openID) {
        highlight(this.session, conversation_id, { message_id, query: words, entry });
        return this.open(talk);
      }
      if (["search", "starred"].includes(panel) && isNarrow()) this.panel(undefined);
      await reveal(this.session, conversation_id, message_id, words, entry);
    } catch (error) {
      toastError(error);
    }
  };

  // "New group" takes the place of "New chat", so that Back from the new group leads to the list.
  panel = (panel) => this.go(this.openID, panel, panel === "group");
  back = () => {
    query.delete("link");
    if (history.state?.isOurs) history.back();
    else {
      history.replaceState(null, "", location.pathname + (query.size ? "?" + query : ""));
      this.route();
    }
  };
  /** With `skipsLayers`, it leaves the chat at once instead of closing what is open in it. */
  close = ({ skipsLayers } = {}) => {
    if (!history.state?.isAboveList && !(this.state.panel === "archive" && isNarrow())) this.go(undefined);
    else if (skipsLayers) history.go(-1 - (history.state.layer ?? 0));
    else this.back();
  };

  /** An open conversation handles the files that are dropped on it. */
  dropped = ({ defaultPrevented, dataTransfer }) => {
    const { session } = this, files = [...dataTransfer?.files ?? []];
    if (session && !defaultPrevented && mayBeExport(files)) openImport({ session, onOpen: this.open }, files[0]);
  };

  pressed = (event) => {
    if ((event.ctrlKey || event.metaKey) && event.key.toLowerCase() === "k" && this.session) {
      event.preventDefault();
      if (this.state.panel) this.panel(undefined);
      setTimeout(() => focusOn(".side .search input"));
    } else if (event.key === "Escape" && !event.defaultPrevented && !isComposing(event) && !document.querySelector("dialog[open]")) {
      if (this.state.panel) this.back();
      else if (this.openID) this.close();
    }
  };

  // What is new

  /** Renders the whole page only for what concerns all of it. Each view follows its own slice. */
  changed = () => {
    if (!this.session) return;
    const { account, conversations, openID } = this.session.state, unread = unreadTotal(conversations, Date.now());
    const title = (unread ? `(${unread}) ` : "") + serverName(this.state.server);
    if (document.title !== title) document.title = title;
    if (account.isListed) this.showBadge(unread);
    const shown = { account, openID, today: dayOf(Date.now()) };
    if (Object.keys(shown).some((name) => shown[name] !== this.state[name])) this.setState(shown);
  };

  /** The count on the app's icon. A `?new` tab is another user's. */
  showBadge(count) {
    if (count !== this.badge && !query.has("new")) navigator.setAppBadge?.(this.badge = count).catch(() => {});
  }

  render(_, state) {
    return html`<${RehearsalBar} server=${state.server} />${this.screen(state)}`;
  }

  screen({ phase, panel, server: about, notice }) {
    const { session, openID: open } = this;
    if (phase === "starting") return html`<main class="starting"><${ServerLogo} server=${about} size="56" /></main>`;
    if (phase === "suspended") return html`<${Suspended} server=${about} onSignOut=${session && this.signOut} />`;
    if (phase === "welcome") {
      const problem = query.has("invite") && !inviteCode() && incompleteInvite();
      const waiting = this.state.share && (shareProblem(this.state.share) || t("Sign in to send what you shared."));
      return html`<${Welcome} server=${about} invite=${inviteCode()} notice=${problem || notice || waiting} onSignIn=${this.signIn} />`;
    }
    const shared = { session, server: about, onOpen: this.open, onHit: this.openHit, onPanel: this.panel, onClose: this.back };
    const onSearch = about?.search === false ? undefined : () => panel === "search" ? focusOn(".side .search input") : this.panel("search");
    const sides = {
      new: () => html`<${NewChat} ...${shared} />`,
      group: () => html`<${NewGroup} ...${shared} />`,
      search: open && (() => html`<${ChatSearch} key=${open} id=${open} ...${shared} />`),
      calls: () => html`<${OnDemand} load=${loadCalls} view="RecentCalls" fallback=${html`<section class="side"></section>`} ...${shared} />`,
      starred: () => html`<${OnDemand} load=${additions.stars} view="Starred" fallback=${html`<section class="side"></section>`} ...${shared} />`,
      settings: () => html`<${Settings} ...${shared} link=${query.get("link")} notifier=${this.notifier} onSignOut=${this.signOut} />`,
    };
    return html`
      ${session.account.hasCalled && html`<${OnDemand} load=${loadCalls} view="CallLayer" session=${session} notifier=${this.notifier} onOpen=${this.open} />`}
      <${VoiceBar} session=${session} onShow=${this.openHit} />
      <main class="app ${open && (!panel || panel === "archive") ? "reads" : ""}">
        ${(sides[panel] ?? (() => html`<${Chats} ...${shared} notifier=${this.notifier} isArchive=${panel === "archive"} />`))()}
        ${open
          ? html`<${OpenConversation} key=${open} session=${session} id=${open} limit=${about?.limits?.media_bytes_max}
              onClose=${this.close} onOpen=${this.open} onSearch=${onSearch} />`
          : html`<section class="nothing"><${ServerLogo} server=${about} size="72" /><p>${session.account.isCutOff ? t("Connecting…") : t("Select a chat or start a new one.")}</p></section>`}
      </main>
      <${UnlockPrompt} session=${session} />
      <${ReplacedCodePrompt} session=${session} />
      ${this.state.share && html`
        <${OnDemand} load=${loadShare} view="Share" id=${this.state.share} session=${session} onOpen=${this.open} onClose=${() => this.setState({ share: null })} />`}`;
  }
}

/** Has the service worker cache the catalogue in use. */
const keepLanguage = () => worker.then((registration) => registration?.active?.postMessage({ type: "language", language }));

followTextSize();
// English is the fallback if the catalogue cannot be fetched.
loadLanguage().catch(() => {}).then(() => {
  render(html`<${App} /><${Overlays} />`, document.getElementById("app"));
  keepLanguage();
});
/** The node that served the page may be gone when the rest is needed. A cached page can start first. */
function preload(load) {
  setTimeout(() => load().catch(() => {}), navigator.serviceWorker?.controller ? 500 : 0);
}
// Not while the page is still starting, and not if the worker has just fetched the files.
if (navigator.serviceWorker?.controller) worker.then((registration) => setTimeout(() => registration?.active.postMessage("renew"), 3_000));
