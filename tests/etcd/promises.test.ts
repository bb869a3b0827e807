import * as fs from "node:fs";
import { expect, test } from "vitest";

const read = (file: string): string => fs.readFileSync(new URL(`../../${file}`, import.meta.url), "utf8");

/** For each guarantee of docs/systems/etcd.md, the file in systems/etcd and the test that shows it. */
const PROMISES: { readonly [promise: string]: readonly [file: string, test: string] } = {
  "A change is atomic and creates one revision.": ["store.test.ts", "a refused transaction changes nothing"],
  "Reads are linearizable at any member.": ["cluster.test.ts", "any member is asked, and answers for the group"],
  "Past revisions are readable until compaction.": [
    "store.test.ts",
    "each revision reads as it was, until it is compacted",
  ],
  "Watches are ordered.": ["watch.test.ts", "ordered: no event comes after one of a later revision"],
  "Watches are unique.": ["watch.test.ts", "unique: no event comes twice"],
  "Watches are reliable.": ["watch.test.ts", "reliable: no revision is left out"],
  "Watches are atomic, unless `fragment` is set.": [
    "watch.test.ts",
    "atomic: the events of one revision come together",
  ],
  "Watches are resumable.": [
    "watch.test.ts",
    "resumable: from the revision after the last event on, nothing is missing and nothing comes twice",
  ],
  "Watches are bookmarkable.": [
    "watch.test.ts",
    "bookmarkable: a progress notification comes after all events up to its revision",
  ],
  "Progress never moves a watch back.": [
    "watch.test.ts",
    "progress waits until the member has reached the revision before the start of the watch",
  ],
  "Keys expire with their lease.": ["store.test.ts", "take their keys with them when they end, in one revision"],
  "A renewed lease survives leader changes.": [
    "cluster.test.ts",
    "a renewed lease outlives its leaders, and its key expires when renewals stop",
  ],
  "A lock has one holder at a time.": [
    "cluster.test.ts",
    "a lock goes from one lease to the next, in the order in which they asked",
  ],
  "Any member accepts writes.": ["operations.long.test.ts", "any member takes a change"],
  "Membership changes keep the quorum.": ["operations.long.test.ts", "a removal that would lose the quorum is refused"],
  "A full store raises NOSPACE.": [
    "operations.long.test.ts",
    "a full store takes no more until it is compacted and its alarm is cleared",
  ],
  "Diverged members raise CORRUPT.": ["operations.long.test.ts", "a member whose keys differ raises the alarm CORRUPT"],
  "A snapshot restores a new cluster.": [
    "operations.long.test.ts",
    "a new cluster begins with the backup of another, and a damaged backup is refused",
  ],
  "Clients resume watches and leases.": [
    "operations.long.test.ts",
    "a client's watch and lease outlive members and leaders",
  ],
};

test("each guarantee of docs/systems/etcd.md has a test that exists", () => {
  const [, section = ""] = read("docs/systems/etcd.md").split(/^## /m);
  expect([...section.matchAll(/^- (.*)$/gm)].map(([, promise]) => promise)).toEqual(Object.keys(PROMISES));
  const unshown = Object.values(PROMISES).filter(
    ([file, name]) => !read(`systems/etcd/${file}`).includes(`test("${name}",`),
  );
  expect(unshown).toEqual([]);
});
