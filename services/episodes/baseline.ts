/** Records how an application behaves without faults. Runs against the same real processes share one baseline. */
import { type Change, changeOf } from "../../checkers/states/change.ts";
import type { Flow } from "../flows/flow.ts";
import { type Harness, type Snapshots, stateOf } from "./harness.ts";
import { type Profile, profilesOf } from "./profile.ts";

export class Baseline {
  readonly profiles: Map<Flow, readonly Profile[]> = new Map();
  /**
   * The data before any flow (`initial`), and what the programs change without a request (`idle`). Null until measured.
   */
  start: { readonly initial: Snapshots; readonly idle: Change } | null = null;

  async profilesOf(harness: Harness, flow: Flow): Promise<readonly Profile[]> {
    if (this.start === null) {
      await harness.open();
      const startMs = harness.nowMs;
      const early = await harness.read();
      await harness.observe();
      const initial = await harness.readInitial();
      const idle = changeOf(stateOf(early), stateOf(initial), { sinceMs: startMs, startMs, endMs: harness.nowMs });
      this.start = { initial, idle };
    }
    if (!this.profiles.has(flow)) {
      if (this.profiles.size > 0) await harness.restore(this.start.initial, true, "to replay");
      this.profiles.set(flow, await profilesOf(harness, flow, this.start.initial));
    }
    return this.profiles.get(flow)!;
  }
}
