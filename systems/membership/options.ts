/** The options of membership, grouped by layer. The defaults are lashup's, where it has one. */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import { demand, demandLike, withOverrides } from "../kit/demands.ts";
import { DETECTOR_DEFAULTS, type DetectorOptions, SWIM_DEFAULTS } from "./detector/options.ts";
import { GM_DEFAULTS, type GmOptions } from "./gm/options.ts";
import { PROBE_DEFAULTS, type ProbeOptions } from "./gm/probe.ts";
import { checkedTags } from "./gm/tags.ts";
import { KV_DEFAULTS, type KvOptions } from "./kv/options.ts";
import type { Tags } from "./membership.ts";
import { MULTICAST_DEFAULTS, type MulticastOptions } from "./multicast/options.ts";
import { OVERLAY_DEFAULTS, type OverlayOptions } from "./overlay/options.ts";
import { ROUTE_DEFAULTS, type RouteOptions } from "./route/options.ts";

/** The options of all layers. Get them from `productionOptions` or `membershipOptions`. */
export type MembershipOptions = {
  /** The options of the overlay, which finds neighbours. */
  readonly overlay: OverlayOptions;
  /** The failure detector for neighbours, and its options. */
  readonly detector: DetectorOptions;
  /** How the records and tags of members spread and expire. */
  readonly gm: GmOptions;
  /** How unreachable nodes are probed. */
  readonly probe: ProbeOptions;
  /** How routes are cached and reported. */
  readonly routes: RouteOptions;
  /** How messages are multicast and repaired. */
  readonly multicast: MulticastOptions;
  /** How the map is stored and synced. */
  readonly kv: KvOptions;
  /** The tags with which this node starts. Default: none. */
  readonly tags?: Tags;
  /**
   * Lets a node that knows no other node start although the files of its map are damaged or have vanished. It then has
   * only the intact values, and keeps each damaged file as `NAME.damaged`. A node that knows other nodes always starts
   * in that way, because they have copies. Default: false.
   */
  readonly skipsDamage?: boolean;
};

/** The options that differ from the defaults, by layer. `contacts` is passed to every layer that uses contacts. */
export type MembershipOverrides = {
  readonly contacts: readonly string[];
  readonly detector?: DetectorOptions;
  readonly tags?: Tags;
  readonly skipsDamage?: boolean;
} & {
  readonly [layer in Exclude<keyof MembershipOptions, "detector" | "tags" | "skipsDamage">]?: Partial<
    MembershipOptions[layer]
  >;
};

/**
 * Returns lashup's default options, with overrides by layer. With these defaults, failure detection starts after 60 or
 * 120 s, and one lost ping can cause a false suspicion.
 */
export function membershipOptions(overrides: MembershipOverrides): MembershipOptions {
  refuseUnknown("membershipOptions", overrides, {
    names: "contacts tags skipsDamage overlay detector gm probe routes multicast kv",
  });
  const { contacts, tags, skipsDamage } = overrides;
  return {
    overlay: withOverrides({ ...OVERLAY_DEFAULTS, contacts }, overrides.overlay),
    detector: overrides.detector ?? DETECTOR_DEFAULTS,
    gm: withOverrides(GM_DEFAULTS, overrides.gm),
    probe: withOverrides({ ...PROBE_DEFAULTS, contacts }, overrides.probe),
    routes: withOverrides(ROUTE_DEFAULTS, overrides.routes),
    multicast: withOverrides(MULTICAST_DEFAULTS, overrides.multicast),
    kv: withOverrides(KV_DEFAULTS, overrides.kv),
    ...(tags !== undefined && { tags }),
    ...(skipsDamage !== undefined && { skipsDamage }),
  };
}

/**
 * Matches the options that must be at least 1. With 0, a timer would fire endlessly at one instant, or a layer would
 * forward nothing.
 */
const POSITIVE = /^(port|ttl|replication|(round|refresh|keep|\w+Every)Us|(pending|page(Keys|Tries)|\w+PerMessage)Max)$/;

/**
 * Validates the options. Returns a private copy of them, and the disk folders that they name. Throws RangeError for an
 * invalid option.
 */
export function checkedOptions(given: MembershipOptions): { options: MembershipOptions; folders: string[] } {
  const swim = { kind: "swim", swim: SWIM_DEFAULTS } as const;
  const sample = membershipOptions({ contacts: [""], ...(given?.detector?.kind !== "ping" && { detector: swim }) });
  demandLike("options", given, sample);
  const tags = given.tags === undefined ? {} : checkedTags("options.tags", given.tags);
  const options = { ...structuredClone({ ...given, tags: {} }), tags };
  const { detector } = options;
  const layers = { ...options, detector: detector.kind === "ping" ? detector.ping : detector.swim };
  const folders: string[] = [];
  for (const layer of Object.keys(sample) as Exclude<keyof MembershipOptions, "tags" | "skipsDamage">[])
    for (const [name, value] of Object.entries(layers[layer])) {
      const what = `options.${layer}.${name}`;
      if (name === "folder") folders.push(value as string);
      // `trimAfterUs` and `forgetUs` are exempt: they are ages rather than timer delays, so they may be Infinity.
      if (/(?<!trimAfter|forget)Us(Min|Max)?$/.test(name))
        demand(Number.isSafeInteger(value), what, "whole microseconds", value);
      if (POSITIVE.test(name)) demand((value as number) >= 1, what, "a number from 1", value);
    }
  return { options, folders };
}
