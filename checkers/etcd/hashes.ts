/** Checks that members with the same revision and the same compacted revision report the same hash of their keys. */
import type { PlainJson } from "../history.ts";
import { type Evidence, nameOf } from "./evidence.ts";
import { type Fields, listOf } from "./requests.ts";
import type { Violation } from "./violation.ts";

export function checkHashes({ hashes }: Evidence): readonly Violation[] {
  const known = new Map<string, PlainJson>();
  const violations: Violation[] = [];
  for (const operation of hashes) {
    for (const { header, compact_revision, hash, server } of listOf(operation.output)) {
      const place = `revision ${(header as Fields)["revision"]}, compacted at ${compact_revision ?? 0}`;
      const first = known.get(place);
      if (first === undefined) known.set(place, hash ?? 0);
      else if (first !== (hash ?? 0)) {
        const message = `member ${server} has a different hash than another member at ${place} (${nameOf(operation)})`;
        violations.push({ property: "equal members", message, proof: [operation] });
      }
    }
  }
  return violations;
}
