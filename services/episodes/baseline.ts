/** Records how an application behaves without faults. Runs against the same real processes share one baseline. */
import { type Change, changeOf } from "../../checkers/states/change.ts";
import type { Flow } from "../flows/flow.ts";
import { type Lab, type Snapshots, stateOf } from "./lab.ts";
import { type Profile, profilesOf } from "./profile.ts";

export class Baseline {
  readonly profiles: Map<Flow, readonly Profile[]> = new Map();
  /**
   * The data before any flow (`initial`), and what the programs change without a request (`idle`). Null until measured.
   */
  start: { readonly initial: Snapshots; readonly idle: Change } | null = null;

  async profilesOf(lab: Lab, flow: Flow): Promise<readonly Profile[]> {
    if (this.start === null) {
      await lab.open();
      const startMs = lab.nowMs;
      const early = await lab.read();
      await lab.observe();
      const initial = await lab.readInitial();
      const idle = changeOf(stateOf(early), stateOf(initial), { sinceMs: startMs, startMs, endMs: lab.nowMs });
      this.start = { initial, idle };
    }
    if (!this.profiles.has(flow)) {
      if (this.profiles.size > 0) await lab.restore(this.start.initial, true, "to replay");
      this.profiles.set(flow, await profilesOf(lab, flow, this.start.initial));
    }
    return this.profiles.get(flow)!;
  }
}
