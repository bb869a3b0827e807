/** Applications often create a client and call it in the same tick, before its files and connections are ready. */
import type { SettingsSpec } from "../run/settings.ts";
import { requiring } from "../sim/behaviours.ts";
import { type Definition, hasServers } from "./definition.ts";
import { editionOf, NEWEST_EDITION } from "./editions.ts";
import type { LeftOut } from "./stress.ts";

export type StartRule = {
  /** A participant has work that no call begins, as a worker or a subscriber does, so it must start at its boot. */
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

/** The setting `startsOnDemand`, or for an earlier edition the remark that the test lacks it. */
export function onDemandParts(
  definition: Definition<never>,
  { runsWithoutCalls }: StartRule,
): { readonly settings: SettingsSpec; readonly leftOut: LeftOut } {
  // Without servers, the participants are the members of a cluster.
  const isExempt = runsWithoutCalls === true || (!hasServers(definition) && definition.participants !== 1);
  const { startsOnDemand, checksCalls } = editionOf(definition);
  // A test without any edition has another remark, which advises one.
  const isMissed = !isExempt && checksCalls && !startsOnDemand;
  return {
    settings: !isExempt && startsOnDemand ? { startsOnDemand: ON_DEMAND } : {},
    leftOut: isMissed ? [{ what: `calls right after the start (edition: "${NEWEST_EDITION}")` }] : [],
  };
}
