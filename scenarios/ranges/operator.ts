/** The operator requests splits, merges, moves and lease transfers, and lets nodes leave and return, during chaos. */
import { chaosEndUs } from "../../run/resolve.ts";
import { EPOCH_US } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { Random } from "../../sim/random.ts";
import type { Bytes } from "../../systems/kit/byte-string.ts";
import { RangesError } from "../../systems/ranges/errors.ts";
import { adminOf, openRouter } from "../../systems/ranges/index.ts";
import { type RangesContext, routerOptions } from "./settings.ts";

const REQUESTS = ["split", "merge", "move", "lease", "leave"] as const;
type Request = (typeof REQUESTS)[number];

/** It keeps runs cheap: each range has three Raft members. */
const RANGES_MAX = 7;

/** "ranges.request": the operator is about to send this. `key` is a whole key, or the name of a node that leaves. */
export type RequestRecord = { readonly kind: Request; readonly key: string };

/** Runs on a client's host, with a router of its own. */
export function operate(host: Host, context: RangesContext, splitKeys: readonly Bytes[]): void {
  const { settings, nodes } = context;
  if (settings.operatorEveryUs === 0) return;
  const random = new Random(String(settings.operatorDraw), `operator/${host.boot.incarnation}`);
  const admin = adminOf(openRouter(host, routerOptions(context)));
  // A run leaves out some kinds, so that the others follow each other closely.
  const kinds = REQUESTS.flatMap((kind) => new Array<Request>(random.pick([0, 1, 2, 3])).fill(kind));
  const leaver = random.pick(nodes);
  let isLeaving = false;
  const send = async <T>(kind: Request, key: string, request: () => Promise<T>): Promise<void> => {
    host.observe("ranges.request", (): RequestRecord => ({ kind, key }));
    await request();
  };
  const step = async (kind: Request): Promise<void> => {
    if (kind === "leave") {
      if (!(await admin.nodes()).some(({ name }) => name === leaver)) return;
      isLeaving = !isLeaving;
      return send(kind, leaver, () => admin.setLeaving(leaver, isLeaving));
    }
    const ranges = await admin.ranges();
    if (ranges.length === 0) return;
    if (kind === "split" && splitKeys.length > 0 && ranges.length < RANGES_MAX) {
      const key = random.pick(splitKeys);
      return send(kind, key, () => admin.split(key));
    }
    const { start, members } = random.pick(ranges);
    if (kind === "split" || kind === "merge") return send("merge", start, () => admin.merge(start));
    const holders = members.map(({ node }) => node);
    const holder = random.pick(holders);
    const others = nodes.filter((node) => !holders.includes(node));
    if (kind === "lease" || others.length === 0) return send("lease", start, () => admin.transferLease(start, holder));
    const to = random.pick(others);
    return send(kind, start, () => admin.move(start, holder, to));
  };
  host.spawn("operator", async () => {
    for (;;) {
      await host.timers.sleep(random.between(1, 2 * settings.operatorEveryUs));
      if (host.clock.wallUs() >= EPOCH_US + chaosEndUs(settings)) return;
      try {
        await step(random.pick(kinds.length === 0 ? REQUESTS : kinds));
      } catch (error) {
        if (!(error instanceof RangesError) || error.code === "invalid") throw error;
      }
    }
  });
}
