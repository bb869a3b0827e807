/** The scenarios of the range store and its collections. */
import { type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "ranges",
    title: "range store: keys and scans while ranges split, merge and move, under all faults",
    default: false,
    load: async () => (await import("./kv.ts")).ranges,
  },
  {
    name: "ranges-brief",
    title: "range store: a short run with kills and partitions",
    default: true,
    load: async () => (await import("./kv.ts")).rangesBrief,
  },
  {
    name: "ranges-recovery",
    title: "range store as served: crashes during saves, snapshot transfers, conversion and recovery",
    default: false,
    load: async () => (await import("./recovery.ts")).rangesRecovery,
  },
  {
    name: "ranges-calm",
    title: "range store: no faults, so every operation must succeed",
    default: false,
    load: async () => (await import("./calm.ts")).rangesCalm,
  },
  {
    name: "ranges-objects",
    title: "range store: objects in chunks, with abandoned uploads, under all faults",
    default: false,
    load: async () => (await import("./objects.ts")).rangesObjects,
  },
  {
    name: "ranges-logs",
    title: "range store: logs with trimming and subscriptions, under all faults",
    default: false,
    load: async () => (await import("./logs.ts")).rangesLogs,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS);
