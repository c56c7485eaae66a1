// @ts-nocheck
// An open conversation: who it is with, its messages, what can be done with one, and the field to write in.

import { ChatHeader, Pinned, RequestsBanner } from "./chat-header.js";
import { Composer } from "./composer.js";
import { EmojiPicker } from "./emoji.js";
import { EncryptionBanner } from "./encryption.js";
import { adminsOnly } from "./errors.js";
import { save } from "./files.js";
import { t } from "./i18n.js";
import { lazy } from "./lazy.js";
import { isFile, Viewer } from "./media.js";
import { Messages } from "./messages.js";
import { toast, toastError } from "./overlays.js";
import { Component, html } from "preact";
import { rightsIn } from "./rights.js";
import { copyMessages, deleteMessages, SelectionBar } from "./selection.js";
import { Dialog, Icon, Menu } from "./ui.js";
import { textOf } from "./wording.js";

const QUICK = ["👍", "❤️", "😂", "😮", "😢", "🙏"];
const SELECTED_MAX = 100;

const ChatInfo = lazy("ChatInfo"), Forward = lazy("Forward"), MessageInfo = lazy("MessageInfo");
const ReactionList = lazy("ReactionList"), Report = lazy("Report");

export class Conversation extends Component {
  /** `card` is the open dialog, as a component and its props. `selected` maps message IDs to messages. */
  state = { menu: undefined, card: undefined, selected: undefined, isOver: false };

  openCard = (Card, props) => this.setState({ card: { Card, props } });
  closeCard = () => this.setState({ card: undefined });
  closeMenu = () => this.setState({ menu: undefined });
  endSelection = () => this.setState({ selected: undefined });
  openInfo = () => this.openCard(ChatInfo, { onShow: this.bubbleActions.show, onLeave: this.leave });
  // The dialog goes first, or going back would close it instead of the chat.
  leave = () => this.setState({ card: undefined }, this.props.onClose);
  forward = (messages) => this.openCard(Forward, { messages, onSent: this.endSelection });
  react = (message, emoji) => this.props.model.chat.react(message, emoji).catch(toastError);

  bubbleActions = {
    menu: (message, bubble) => this.state.selected || this.setState({ menu: { message, bubble } }),
    reply: (message) => this.composer?.reply(message),
    view: (message) => this.openCard(Viewer, { message, messages: this.props.talk.messages }),
    reactions: (message) => this.openCard(ReactionList, { message }),
    show: (message_id) => this.props.model.reveal(this.props.talk, message_id).catch(toastError),
    toggle: (message) => {
      const selected = new Map(this.state.selected);
      if (message.message_id && !selected.delete(message.message_id)) selected.set(message.message_id, message);
      if (selected.size > SELECTED_MAX) toast(t("You can select up to {number} messages.", { number: SELECTED_MAX }));
      else this.setState({ selected: selected.size ? selected : undefined });
    },
  };

  /** What can be done with a message: words, icon and deed. */
  actions(message, rights) {
    const { model, talk } = this.props;
    const select = [t("Select"), "check", () => this.bubbleActions.toggle(message)];
    const hide = [t("Delete for me"), "trash", () => deleteMessages(model, [message], ["me"])];
    if (message.deleted) return [select, hide];
    const isPinned = talk.pins?.includes(message.message_id);
    const pin = () => model.chat.request(isPinned ? "DELETE" : "PUT", `/v1/conversations/${talk.conversation_id}/pins/${message.message_id}`)
      .then(() => model.refresh(talk)).catch((error) => toastError(error, adminsOnly()));
    const hasInfo = talk.kind === "group" ? talk.group !== null : message.mine;
    return [
      !rights.readOnly && [t("Reply"), "reply", () => this.bubbleActions.reply(message)],
      textOf(message) && [t("Copy"), "copy", () => copyMessages(model, [message])],
      isFile(message) && message.media && [t("Save"), "export", () => save(message).catch(toastError)],
      rights.canEditInfo && [isPinned ? t("Unpin") : t("Pin"), "pin", pin],
      [t("Forward"), "forward", () => this.forward([message])],
      rights.canEdit(message) && [message.message_type === "text" ? t("Edit") : t("Edit caption"), "edit", () => this.composer.edit(message)],
      select,
      hasInfo && [t("Message info"), "info", () => this.openCard(MessageInfo, { message })],
      !message.mine && [t("Report"), "flag", () => this.openCard(Report, { message })],
      hide,
      rights.canDeleteForAll(message) && [t("Delete for everyone"), "trash", () => deleteMessages(model, [message], ["everyone"]), "bad"],
    ];
  }

  componentDidMount() {
    this.componentDidUpdate();
  }

  componentDidUpdate() {
    const { model, talk } = this.props;
    if (talk.kind === "group" && !talk.isGroupFresh && model.state === "online") model.loadGroup(talk);
  }

  /** Files that are held over the conversation can be dropped there. */
  over = (event) => {
    if (!this.props.limit || !this.composer || !event.dataTransfer.types.includes("Files")) return;
    event.preventDefault();
    if (!this.state.isOver) this.setState({ isOver: true });
  };
  left = (event) => event.currentTarget.contains(event.relatedTarget) || this.setState({ isOver: false });
  dropped = (event) => {
    event.preventDefault();
    this.setState({ isOver: false });
    this.composer?.attach(event.dataTransfer.files);
  };

  setComposer = (composer) => this.composer = composer;

  render({ model, talk, limit, onClose, onOpen, onSearch }, { menu, card, selected, isOver }) {
    const rights = rightsIn(model, talk);
    // A selected message may have been edited or deleted since.
    const current = (message) => talk.messages.find(({ message_id }) => message_id === message.message_id) ?? message;
    const chosen = selected && [...selected.values()].map(current).sort((a, b) => a.seq - b.seq);
    return html`
      <section class="conversation" aria-label=${model.title(talk)} onDragOver=${this.over} onDragLeave=${this.left} onDrop=${this.dropped}>
        ${chosen
          ? html`<${SelectionBar} model=${model} talk=${talk} messages=${chosen} onForward=${() => this.forward(chosen)} onClose=${this.endSelection} />`
          : html`<${ChatHeader} model=${model} talk=${talk} onBack=${onClose} onInfo=${this.openInfo} onSearch=${onSearch} />`}
        <${EncryptionBanner} model=${model} talk=${talk} />
        ${rights.isAdmin && html`<${RequestsBanner} model=${model} talk=${talk} onOpen=${this.openInfo} />`}
        ${talk.pins?.length > 0 && html`<${Pinned} model=${model} talk=${talk} onShow=${this.bubbleActions.show} />`}
        ${model.isCutOff && html`<p class="cut-off" role="status">${t("Connecting… Your messages will be sent automatically.")}</p>`}
        <${Messages} key="messages" talk=${talk} model=${model} actions=${this.bubbleActions} selected=${selected} ref=${(list) => this.list = list} />
        ${rights.readOnly
          ? html`
            <p class="read-only">${rights.readOnly}${model.blocks.has(talk.peer_id) && html`
              <button type="button" class="button quiet" onClick=${() => model.block(talk.peer_id, false).then(() => model.refresh(talk).catch(() => {}), toastError)}>${t("Unblock")}</button>`}</p>`
          : html`<${Composer} key="composer" talk=${talk} model=${model} limit=${limit} ref=${this.setComposer} onSent=${() => this.list.toNewest()} />`}
        ${isOver && html`<p class="drop">${t("Drop files here to send them")}</p>`}
        ${menu && html`
          <${Menu} label=${t("Message menu")} anchor=${menu.bubble.querySelector(".body")} isAtEnd=${menu.message.mine}
            actions=${this.actions(current(menu.message), rights)} onClose=${this.closeMenu}>
            ${rights.isActive && !menu.message.deleted && html`
              <${QuickReactions} message=${menu.message} me=${model.me}
                onReact=${(emoji) => {
                  this.closeMenu();
                  this.react(menu.message, emoji);
                }}
                onMore=${() => {
                  this.closeMenu();
                  this.openCard(AnyReaction, { onPick: (emoji) => this.react(menu.message, emoji) });
                }} />`}
          <//>`}
        ${card && html`<${card.Card} model=${model} talk=${talk} onOpen=${onOpen} onClose=${this.closeCard} ...${card.props} />`}
      </section>`;
  }
}

/** The quick reactions above a message's menu. */
function QuickReactions({ message, me, onReact, onMore }) {
  const own = message.reactions?.find(({ user_ids }) => user_ids.includes(me))?.emoji;
  return html`
    <div class="quick" role="group" aria-label=${t("React")}>${QUICK.map((emoji) => html`
      <button type="button" key=${emoji} class=${own === emoji ? "own" : ""} aria-pressed=${own === emoji}
        onClick=${() => onReact(own === emoji ? null : emoji)}>${emoji}</button>`)}
      <button type="button" class="any" aria-label=${t("More reactions")} title=${t("More reactions")} onClick=${onMore}><${Icon} name="plus" size="20" /></button>
    </div>`;
}

const AnyReaction = ({ onPick, onClose }) => html`
  <${Dialog} title=${t("React")} onClose=${onClose}>
    <${EmojiPicker} onClose=${onClose} onPick=${(emoji) => {
      onClose();
      onPick(emoji);
    }} />
  <//>`;
