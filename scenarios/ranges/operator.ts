/** The operator requests splits, merges, moves and lease transfers, and lets nodes leave and return, during chaos. */
import type { RangeRecords, RequestRecord } from "../../checkers/ranges/records.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import { EPOCH_US } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { Random } from "../../sim/random.ts";
import type { Bytes } from "../../systems/kit/byte-string.ts";
import { RangesError } from "../../systems/ranges/errors.ts";
import { adminOf, openRouter } from "../../systems/ranges/index.ts";
import type { AnyService } from "../../systems/ranges/service.ts";
import { boundaryOf } from "./nodes.ts";
import { type RangesContext, routerOptions } from "./settings.ts";

/** In a race, a range is merged while its left neighbour splits or merges. */
const TURNS = ["split", "merge", "race", "move", "lease", "leave"] as const;
type Turn = (typeof TURNS)[number];

/** It keeps runs cheap: each range has three Raft members. */
const RANGES_MAX = 7;

/** Runs on a client's host, with a router of its own. */
export function operate(
  host: Host,
  context: RangesContext,
  splitKeys: readonly Bytes[],
  services: readonly AnyService[],
): void {
  const { settings, nodes } = context;
  if (settings.operatorEveryUs === 0) return;
  const random = new Random(String(settings.operatorDraw), `operator/${host.boot.incarnation}`);
  const admin = adminOf(openRouter(host, routerOptions(context)));
  // A run leaves out some kinds, so that the others follow each other closely.
  const turns = TURNS.flatMap((turn) => new Array<Turn>(random.below(4)).fill(turn));
  const leaver = random.pick(nodes);
  let isLeaving = false;
  const split = (key: Bytes): Promise<boolean> =>
    observeRequest(host, { kind: "split", key: boundaryOf(services, key) }, admin.split(key));
  const merge = (key: Bytes): Promise<boolean> => observeRequest(host, { kind: "merge", key }, admin.merge(key));
  const take = async (turn: Turn): Promise<unknown> => {
    if (turn === "leave") {
      if (!(await admin.nodes()).some(({ name }) => name === leaver)) return;
      isLeaving = !isLeaving;
      const leaving = admin.setLeaving(leaver, isLeaving).then(() => true);
      return observeRequest(host, { kind: "leave", key: "", node: leaver }, leaving);
    }
    const ranges = await admin.ranges();
    const at = random.below(ranges.length);
    const { start: key, members } = ranges[at]!;
    if (turn === "move" || turn === "lease") {
      const holders = members.map(({ node }) => node);
      const holder = random.pick(holders);
      const others = nodes.filter((node) => !holders.includes(node));
      if (turn === "lease" || others.length === 0)
        return observeRequest(host, { kind: "lease", key, node: holder }, admin.transferLease(key, holder));
      const node = random.pick(others);
      return observeRequest(host, { kind: "move", key, node }, admin.move(key, holder, node));
    }
    const canSplit = splitKeys.length > 0 && ranges.length < RANGES_MAX;
    // The first two ranges have no neighbour to merge into.
    if (canSplit && (turn === "split" || ranges.length < 3)) return split(random.pick(splitKeys));
    if (turn !== "race" || ranges.length < 3) return merge(key);
    const right = random.between(2, ranges.length - 1);
    const from = ranges[right - 1]!.start;
    const to = ranges[right]!.start;
    const inside = splitKeys.filter((each) => each > from && each < to);
    const isSplit = inside.length > 0 && (right === 2 || random.chance(500_000));
    return Promise.all([isSplit ? split(random.pick(inside)) : merge(from), merge(to)]);
  };
  host.spawn("operator", async () => {
    for (;;) {
      await host.timers.sleep(random.between(1, 2 * settings.operatorEveryUs));
      if (host.clock.wallUs() >= EPOCH_US + chaosEndUs(settings)) return;
      try {
        await take(random.pick(turns.length === 0 ? TURNS : turns));
      } catch (error) {
        if (!(error instanceof RangesError) || error.code === "invalid") throw error;
      }
    }
  });
}

/** Reports a request that has just been sent, and its answer, to the monitors. */
export async function observeRequest(host: Host, request: RequestRecord, answer: Promise<boolean>): Promise<boolean> {
  host.observe("ranges.request", () => request);
  const isGranted = await answer;
  host.observe("ranges.answer", (): RangeRecords["ranges.answer"] => ({ request, isGranted }));
  return isGranted;
}
