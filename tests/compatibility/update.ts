/**
 * Adds new exports, fields and flags to the snapshot. It refuses to record a breaking change
 * (docs/campaigns/library.md).
 */
import { breakingSnapshotChanges, committedSnapshot, currentSnapshot, writeSnapshot } from "./snapshot.ts";

const current = await currentSnapshot();
const changes = breakingSnapshotChanges(committedSnapshot(), current);
if (changes.length === 0) {
  writeSnapshot(current);
} else {
  console.error(`The snapshot was not updated, because these changes break programs:\n${changes.join("\n")}`);
  process.exitCode = 1;
}
