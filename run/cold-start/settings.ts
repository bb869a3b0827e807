/** The field `faults.coldStarts` of a scenario, and the settings that it adds. */
import type { Endings } from "../../nemesis/draw/cold-starts.ts";
import type { ScenarioContext } from "../scenario.ts";
import type { SettingsSpec } from "../settings.ts";

/** What a scenario's system promises after a cold start. */
export type ColdStarts = {
  /** The nodes of which any minority may stay down, or true for all nodes. Default: all nodes boot again. */
  readonly replicas?: true | readonly string[];
  /**
   * If true, the final reads are valid at any time, so they follow a cold start before any write can repair or replace
   * the data. By default, the liveness operations come first, as they do after healing.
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
