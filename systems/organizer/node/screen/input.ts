/** Dispatches key presses and pasted text to the help screen, the text being typed, or the key bindings. */
import { StorageError } from "../../../storage/store.ts";
import { NotebookError } from "../../notebook.ts";
import { readPasted } from "../markdown.ts";
import { afterSelection, enter, goBack, shifted } from "./actions.ts";
import { BINDINGS } from "./bindings.ts";
import type { Draft } from "./draft.ts";
import type { Session } from "./session.ts";

/** Handles a key press. `key` is a character, or a name such as "enter" or "ctrl-w". */
export function press(session: Session, key: string): void {
  attempt(session, () => {
    const name = key === " " ? "space" : key;
    if (key === "ctrl-c") quit(session);
    else if (session.helpTop !== null) scrollHelp(session, session.helpTop, name);
    else if (session.draft !== null) pressInDraft(session, session.draft, key);
    else BINDINGS.find(([keys]) => keys.split(" ").includes(name))?.[3](session, name);
  });
}

/**
 * Handles pasted text, which is never interpreted as key presses. It is inserted into the open draft, or else parsed as
 * an outline and added as notes.
 */
export function paste(session: Session, text: string): void {
  attempt(session, () => {
    const { draft } = session;
    session.helpTop = null;
    if (draft === null) {
      const [first] = session.notebook.add(readPasted(text), afterSelection(session));
      if (first !== undefined) session.reveal(first);
      return;
    }
    draft.insert(text.replace(/\r\n?/g, "\n"));
    if (draft.purpose.kind === "search") session.search = draft.text;
  });
}

/** Quits the screen. A note that is being typed is saved, and an open prompt for a due date is discarded. */
export function quit(session: Session): void {
  session.isQuitting = true;
  if (session.draft?.purpose.kind !== "due") attempt(session, () => session.finishDraft());
}

function attempt(session: Session, work: () => void): void {
  session.message = "";
  try {
    work();
  } catch (error) {
    if (!(error instanceof NotebookError || error instanceof StorageError)) throw error;
    session.message = error.message;
  }
}

function scrollHelp(session: Session, top: number, key: string): void {
  const distance = { down: 1, j: 1, up: -1, k: -1, pagedown: session.pageRows, pageup: -session.pageRows }[key];
  session.helpTop = distance === undefined ? null : Math.max(0, top + distance);
}

function pressInDraft(session: Session, draft: Draft, key: string): void {
  const { purpose } = draft;
  if (key === "escape" && (purpose.kind === "search" || purpose.kind === "due")) {
    session.draft = null;
    if (purpose.kind === "search") goBack(session);
  } else if (key === "enter" || key === "escape" || key === "up" || key === "down") {
    const added = session.finishDraft();
    if (added !== null && key === "enter") enter(session);
  } else if (purpose.kind === "new" && key.endsWith("tab")) {
    const target = shifted(session, purpose.target, key);
    session.folds.set(target.parent, false);
    draft.purpose = { ...purpose, target };
  } else {
    draft.press(key);
    if (purpose.kind === "search") Object.assign(session, { search: draft.text }).select(0);
  }
}
