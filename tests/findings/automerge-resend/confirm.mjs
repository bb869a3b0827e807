// The client comes back, and the server believes that it has the edit which the broken connection lost.
//
// Cause: only `beginSync` (`DocSynchronizer.js:192`) resets the record of sent changes. It is called for a peer that is
// offered the document, but not for one that requests it (`CollectionSynchronizer.js:111`).
// Workaround: return true from `sharePolicy` for the documents that a peer may read.
// Upstream: automerge/automerge-repo#206 and #368 describe the same symptom. No report on the share policy was found.
import { isFixed, loseAnEdit } from "../automerge.mjs";

await loseAnEdit({ isOffered: isFixed });
