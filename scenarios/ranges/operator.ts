/**
 * A simulated operator. During the chaos phase it requests splits, merges, replica moves and lease transfers, and makes
 * a node leave and rejoin the cluster.
 */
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

/** The operator's actions. "race" merges a range while its left neighbour splits or merges. */
const TURNS = ["split", "merge", "race", "move", "lease", "leave"] as const;
type Turn = (typeof TURNS)[number];

/**
 * The operator stops splitting at this number of ranges. Each range runs three Raft members, so more would make runs
 * slow.
 */
const RANGES_MAX = 7;

/** Starts the simulated operator as a background task on a client's host, with its own router. */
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
  // Weight the actions at random. Some get weight zero in a run, so that the remaining actions occur in quick
  // succession.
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
    // Split instead of merging if there are fewer than three ranges, because the first two ranges cannot be merged into
    // a left neighbour.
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

/**
 * Publishes an administrative request that was just sent, and later its result, for the monitors. Resolves to true if
 * the request was granted.
 */
export async function observeRequest(host: Host, request: RequestRecord, answer: Promise<boolean>): Promise<boolean> {
  host.observe("ranges.request", () => request);
  const isGranted = await answer;
  host.observe("ranges.answer", (): RangeRecords["ranges.answer"] => ({ request, isGranted }));
  return isGranted;
}
