/**
 * Checks that at most one Raft log entry applies each request, even if the request is retried or reaches several
 * ranges.
 */
import type { Monitor } from "../monitor.ts";
import { Findings, type RangeRecords } from "./records.ts";

export class OnceMonitor extends Findings implements Monitor<RangeRecords> {
  readonly name = "ranges-once";
  readonly listens: Monitor<RangeRecords>["listens"] = {
    "ranges.write": ({ request, range, index }) => {
      if (request === null) return;
      const place = `entry ${index} of range ${range}`;
      const first = this.#places.get(request) ?? place;
      this.#places.set(request, first);
      this.require(first === place, () => `a request was applied twice: in ${first}, and in ${place}.`);
    },
  };
  readonly #places: Map<string, string> = new Map();
}
