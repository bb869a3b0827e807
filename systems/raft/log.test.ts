import fc from "fast-check";
import { expect, test } from "vitest";
import { RaftLog } from "./log.ts";

test("the log's size is that of its entries after any changes", () => {
  const step = fc.tuple(fc.constantFrom("append", "append", "append", "truncate", "compact", "reset"), fc.nat(20));
  const property = fc.property(fc.array(step, { minLength: 20 }), (steps) => {
    const log = new RaftLog({ index: 0, term: 1 }, []);
    for (const [kind, number] of steps) {
      const index = Math.min(log.baseIndex + number, log.lastIndex);
      if (kind === "append")
        log.append({ index: log.lastIndex + 1, term: 1, data: new Uint8Array(number), checksum: 0 });
      else if (kind === "truncate") log.truncateFrom(index + 1);
      else if (kind === "compact") log.compactTo(index);
      else log.reset({ index, term: 1 });
      const entries = log.slice(log.baseIndex + 1, log.lastIndex);
      expect(log.bytes).toBe(entries.reduce((sum, { data }) => sum + data.length, 0));
    }
  });
  fc.assert(property);
});
