/** `seedbed/organizer`: notes and tasks that sync between devices. See systems/organizer/docs/organizer.md. */
export { StorageError } from "../../storage/store.ts";
export type { NoteId, Status } from "../change.ts";
export { type NewNote, Notebook, NotebookError, type NotebookHost, type Target } from "../notebook.ts";
export { type Note, type Outline, ROOT, TRASH, type Visit } from "../outline.ts";
export { Sync, type SyncHost, type SyncOptions } from "../sync.ts";
export { type OpenNotebook, open } from "./open.ts";
