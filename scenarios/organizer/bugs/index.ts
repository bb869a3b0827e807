/** Catalogued bugs of the organizer. */
import type { Bug } from "../../bug.ts";

const ORIGINAL = "source code: spacejam/void";
const MERGES = ["organizer", "edits-take-effect", "same-changes-same-notes", "tree-shape", "local-effect"];
const SAVES = ["organizer", "saved-edits-survive", "synced-means-synced"];

export const BUGS: readonly Bug[] = [
  {
    id: "ORG-1",
    title: "A task's time is read back but never written",
    source: `${ORIGINAL} reads a node's due date, and does not save it`,
    mechanism: "The time of a completion is left out of the encoding. Peers, and the device after a restart, lose it.",
    invariant: "what is loaded equals what was saved",
    scenario: "organizer",
    checks: MERGES,
    difficulty: "easy",
  },
  {
    id: "ORG-2",
    title: "Undo of a deletion restores only a part of it",
    source: `${ORIGINAL} restores deleted nodes without their arrows and tags`,
    mechanism: "The note returns to its parent, but not to its place among its siblings.",
    invariant: "undo of a deletion restores the notes exactly",
    scenario: "organizer",
    checks: ["local-effect"],
    difficulty: "easy",
  },
  {
    id: "ORG-3",
    title: "A save completes without its last sync",
    source: `${ORIGINAL} does not sync the directory after it renames the saved file`,
    mechanism: "The screen shows a change as saved while it is only in the page cache. A power loss removes it.",
    invariant: "a change that was shown as saved survives a power loss",
    scenario: "organizer",
    checks: SAVES,
    difficulty: "easy",
  },
  {
    id: "ORG-4",
    title: "A batch is acknowledged before it is saved",
    source: "invented",
    mechanism:
      "The sender shows that it is in sync. The receiver crashes before its write, and comes back without the batch.",
    invariant: "a peer has saved everything that a device shows as synced",
    scenario: "organizer",
    checks: SAVES,
    difficulty: "medium",
  },
  {
    id: "ORG-5",
    title: "A restarted device continues under the name of its last change",
    source: "invented: a dot never names two updates",
    mechanism:
      "The name belongs to another device, or numbers were sent that the disk has lost. Peers drop the new changes as duplicates.",
    invariant: "no two changes have the same actor and number",
    scenario: "organizer",
    checks: ["unique-changes", ...MERGES],
    difficulty: "medium",
  },
  {
    id: "ORG-6",
    title: "A draft is compared with the current text instead of the one that it began with",
    source: "invented",
    mechanism: "Words that arrived while the user was typing are not in the draft, so saving it deletes them.",
    invariant: "a word stays until a user who has seen it removes it",
    scenario: "organizer",
    checks: MERGES,
    difficulty: "easy",
  },
  {
    id: "ORG-7",
    title: "A late change sets the logical clock back",
    source: "invented",
    mechanism: "The user's next move or completion gets a time below the one that it replaces, and has no effect.",
    invariant: "a change replaces every change that its device had",
    scenario: "organizer",
    checks: MERGES,
    difficulty: "medium",
  },
  {
    id: "ORG-8",
    title: "A deletion remembers the edits of the note, but not those of its subtree",
    source: "invented",
    mechanism: "Another device edits or adds a child. That work goes to the trash, and no screen reports it.",
    invariant: "a deleted note with an edit that its deleter did not see is marked",
    scenario: "organizer",
    checks: ["organizer", "recoverable"],
    difficulty: "medium",
  },
];
