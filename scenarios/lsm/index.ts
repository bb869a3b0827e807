/** The scenarios of the LSM tree. */
import { type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "lsm",
    title: "LSM tree under crashes, torn writes, failed syncs and a full disk",
    default: true,
    load: async () => (await import("./lsm.ts")).lsm,
  },
  {
    name: "lsm-damage",
    title: "LSM tree on a disk that also flips bits and loses sectors",
    default: false,
    load: async () => (await import("./lsm.ts")).lsmDamage,
  },
  {
    name: "lsm-lying-disk",
    title: "LSM tree on a disk that also drops, misplaces and rolls back writes silently",
    default: false,
    load: async () => (await import("./lsm.ts")).lsmLyingDisk,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS);
