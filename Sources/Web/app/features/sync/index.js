// Keeps the state in step with the server.

export { loadBlocks, setBlocked } from "./block-actions.js";
export { applyServer, followConnection, loadList } from "./connection-actions.js";
export { followEvents, profileChanged } from "./event-actions.js";
export {
  addChat,
  changeSettings,
  chatWith,
  markAllRead,
  markRead,
  meet,
  noticeCalls,
  refresh,
} from "./list-actions.js";
export {
  highlight,
  keepPlace,
  loadMore,
  loadQuotes,
  loadTail,
  openConversation,
  reload,
  reveal,
  sendMessage,
  setDivider,
  setReadingUp,
  showNewest,
} from "./timeline-actions.js";
export { act, followActions } from "./outbox-actions.js";
export { followNames } from "./name-actions.js";
export { followRetention } from "./retention-actions.js";
export { followView, forgetView } from "./view-actions.js";
