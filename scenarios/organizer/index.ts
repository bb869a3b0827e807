/** The scenarios of the organizer. */
import { type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "organizer",
    title: "three devices that edit and sync notes, under partitions, crashes, disk errors and clock skew",
    default: true,
    load: async () => (await import("./organizer.ts")).organizer,
  },
  {
    name: "organizer-busy",
    title: "the organizer with three times as many edits, and with stalled readers",
    default: false,
    load: async () => (await import("./organizer.ts")).organizerBusy,
  },
  {
    name: "organizer-damage",
    title: "the organizer while one device's disk is damaged, wiped or restored from a backup",
    default: false,
    load: async () => (await import("./organizer.ts")).organizerDamage,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS);
