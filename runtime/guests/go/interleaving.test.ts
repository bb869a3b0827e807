import { expect, test } from "vitest";
import { Random } from "../../../sim/random.ts";
import { Interleaving } from "./interleaving.ts";

const TOTAL_US = 60_000_000;
const RAFT = "github.com/someone/raft.(*Raft).vote";

/** The share of the time that two modules stall. The packages of gRPC lock twenty times as often as Raft. */
function sharesOf() {
  const random = new Random("1", "stalls");
  const stalled = { raft: 0, grpc: 0 };
  let nowUs = 0;
  const host = {
    random: { pick: (all) => random.pick(all.filter(Boolean)), below: (bound) => random.below(bound) },
    clock: { monotonicUs: () => nowUs },
    log() {},
  };
  const interleaving = new Interleaving(host);
  for (let i = 0; nowUs < TOTAL_US; i++, nowUs += 1_000) {
    const caller = i % 21 === 0 ? RAFT : `google.golang.org/grpc/p${i % 5}.write`;
    if (random.below(interleaving.rate(1)) === 0)
      stalled[caller === RAFT ? "raft" : "grpc"] += interleaving.stallUs(caller, false) / TOTAL_US;
  }
  return stalled;
}

test("a busy module does not use up the stalls of another", () => {
  const { raft, grpc } = sharesOf();
  expect(raft).toBeGreaterThan(grpc / 2);
  expect(raft + grpc).toBeLessThan(0.15);
});
