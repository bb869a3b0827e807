/** The scenarios of the systems that are wrong on purpose. */
import { type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "lesson-stale-read",
    title: "wrong on purpose: a register that reads from any replica",
    default: false,
    load: async () => (await import("./stale-read.ts")).lessonStaleRead,
  },
  {
    name: "lesson-wall-clock-lock",
    title: "wrong on purpose: a lock whose leases expire by the wall clock",
    default: false,
    load: async () => (await import("./wall-clock-lock.ts")).lessonWallClockLock,
  },
  {
    name: "lesson-unfenced-lock",
    title: "wrong on purpose: a store guarded by a lock without fencing tokens",
    default: false,
    load: async () => (await import("./unfenced-lock.ts")).lessonUnfencedLock,
  },
  {
    name: "lesson-early-ack-log",
    title: "wrong on purpose: a log that acknowledges before it syncs",
    default: false,
    load: async () => (await import("./early-ack-log.ts")).lessonEarlyAckLog,
  },
  {
    name: "lesson-clock-offset",
    title: "wrong on purpose: the range store with a clock beyond its declared bound",
    default: false,
    load: async () => (await import("./clock-offset.ts")).lessonClockOffset,
  },
];

/** Returns a lesson's listing, with aimed runs disabled so that a seed alone reproduces every failure. */
export function listed(name: string): Listing & { readonly aimsFaults: false } {
  return { ...listingIn(SCENARIOS)(name), aimsFaults: false };
}
