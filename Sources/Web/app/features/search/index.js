// Message search.

export { ChatSearch, Hits, PagesEnd, useHits, usePages } from "./message-search.js";
