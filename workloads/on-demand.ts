/**
 * Supports loading a participant at its first call. Applications often create a client and call it in the same tick,
 * before its files and connections are ready.
 */
import type { SettingsSpec } from "../run/settings.ts";
import { requiring } from "../sim/behaviours.ts";
import { type Definition, hasServers } from "./definition.ts";
import { editionOf, NEWEST_EDITION } from "./editions.ts";
import type { LeftOut } from "./stress.ts";

export type StartRule = {
  /**
   * True if a participant works without being called, as a worker or a subscriber does, so that it must start at boot.
   */
  readonly runsWithoutCalls?: boolean;
};

const ON_DEMAND = {
  kind: "boolean",
  truePerMillion: 400_000,
  inOlderRepros: false,
  inProfile: false,
  requires: requiring("hasEdition010"),
  about: "a participant is loaded when its first call arrives, and is called at once",
} as const;

/** Returns the setting `startsOnDemand` or, for an earlier edition, a note that this case is untested. */
export function onDemandParts(
  definition: Definition<never>,
  { runsWithoutCalls }: StartRule,
): { readonly settings: SettingsSpec; readonly leftOut: LeftOut } {
  // Several participants without servers form a cluster, whose members must all start at boot.
  const isExempt = runsWithoutCalls === true || (!hasServers(definition) && definition.participants !== 1);
  const { startsOnDemand, checksCalls } = editionOf(definition);
  // A test without any edition gets no note here, because another note already recommends an edition.
  const isMissed = !isExempt && checksCalls && !startsOnDemand;
  return {
    settings: !isExempt && startsOnDemand ? { startsOnDemand: ON_DEMAND } : {},
    leftOut: isMissed ? [{ what: `calls right after the start (edition: "${NEWEST_EDITION}")` }] : [],
  };
}
