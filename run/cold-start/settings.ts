/**
 * Defines the field `faults.coldStarts` of a scenario, and the settings that this field adds. In a cold start, all hosts
 * crash at once, and the system must recover from its disks.
 */
import type { Endings } from "../../nemesis/draw/cold-starts.ts";
import type { ScenarioContext } from "../scenario.ts";
import type { SettingsSpec } from "../settings.ts";

/** Describes what a scenario's system promises after a cold start. */
export type ColdStarts = {
  /**
   * Names the nodes that replicate the data, and true stands for all nodes. The system must recover even if a minority
   * of these nodes stays down after the cold start. By default, every node boots again.
   */
  readonly replicas?: true | readonly string[];
  /**
   * If true, the clients repeat their final reads right after a cold start, before a write can repair or replace lost
   * data. Set this only if those reads are valid at any time. By default, the clients first perform the liveness
   * operations, as they do after healing.
   */
  readonly readsFirst?: boolean;
};

const ending = (truePerMillion: number, about: string) =>
  ({ kind: "boolean", truePerMillion, inOlderRepros: false, requires: {}, about }) as const;

export const ENDING_SETTINGS: SettingsSpec = {
  hasColdStart: ending(333_000, "after the final reads, all hosts that may crash restart, and the clients read again"),
  endsSuddenly: ending(
    100_000,
    "all hosts that may crash do so after an acknowledged write, and stay down until healing",
  ),
};

export function endingsOf({ replicas = [] }: ColdStarts, { settings, nodes }: ScenarioContext): Endings {
  return {
    hasColdStart: settings["hasColdStart"] === true,
    endsSuddenly: settings["endsSuddenly"] === true,
    replicas: replicas === true ? nodes : replicas,
  };
}
