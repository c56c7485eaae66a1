// An unfinished edit waits in the state while its conversation is closed.

/** @import { Draft } from "../../state/types.d.ts" */
/** @import { Session } from "../../ui/session.js" */

import { withEdit } from "../../state/drafts.js";
import { changeDraft } from "../../state/state.js";

/** @param {Session} session @param {string} id @param {Draft["edit"]} edit */
export const keepEdit = (session, id, edit) => session.dispatch(changeDraft, id, (draft) => withEdit(draft, edit));
