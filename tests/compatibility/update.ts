/**
 * Records the documented exports and the command line in the snapshot. A change that breaks programs needs
 * `--breaking`, and an upgrade step in the changelog (docs/reference/entry-points.md).
 */
import { parseArgs } from "node:util";
import { breakingSnapshotChanges, committedSnapshot, currentSnapshot, writeSnapshot } from "./snapshot.ts";

const { values } = parseArgs({ options: { breaking: { type: "boolean" } } });
const current = await currentSnapshot();
const changes = breakingSnapshotChanges(committedSnapshot(), current);
if (changes.length > 0) console.error(`These changes break programs:\n${changes.join("\n")}`);
if (changes.length === 0 || values.breaking) {
  writeSnapshot(current);
} else {
  console.error("The snapshot was not updated. Put the upgrade steps into CHANGELOG.md, and add --breaking.");
  process.exitCode = 1;
}
