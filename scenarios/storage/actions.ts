/** The actions that every engine supports: how they are drawn, and how they are performed. */
import type { PlannedOperation } from "../../run/scenario.ts";
import type { Calls } from "./calls.ts";
import { type ChangeSpec, changeOf, type Draw, type ScanSpec } from "./draw.ts";
import type { Action, Driver } from "./engine.ts";

type SharedAction =
  | { readonly do: "write"; readonly changes: readonly ChangeSpec[]; readonly isSynced: boolean }
  | { readonly do: "get"; readonly space: string; readonly key: string }
  | ({ readonly do: "scan" } & ScanSpec)
  | { readonly do: "flush" };

export type Mix = {
  readonly clients: number;
  readonly durationUs: number;
  readonly syncsPerMillion: number;
  readonly drawOwn: (draw: Draw) => Action;
};

/** The action that closes the store while other calls are running, and opens it again. */
export const REOPEN: Action = { do: "reopen" };

/** Returns a client operation that makes the node run all `actions` concurrently. */
export function burst(process: number, afterUs: number, actions: readonly Action[]): PlannedOperation {
  return { process, afterUs, f: "burst", value: actions };
}

function drawAction(draw: Draw, mix: Mix, writesPerMillion: number): Action {
  const { random } = draw;
  if (random.chance(writesPerMillion)) {
    if (random.chance(200_000)) return mix.drawOwn(draw);
    if (random.chance(20_000)) return { do: "flush" };
    return { do: "write", changes: draw.batch(), isSynced: random.chance(mix.syncsPerMillion) };
  }
  if (random.chance(6_000)) return REOPEN;
  return random.chance(650_000) ? { do: "get", space: draw.space(), key: draw.key() } : { do: "scan", ...draw.scan() };
}

/** Draws the clients' operations. Each period has its own rate, and is write-heavy, read-heavy or read-only. */
export function drawBursts(draw: Draw, mix: Mix): PlannedOperation[] {
  const { random } = draw;
  const operations: PlannedOperation[] = [];
  for (let plannedUs = 0; plannedUs < mix.durationUs; ) {
    draw.shift();
    const writesPerMillion = random.pick([900_000, 700_000, 700_000, 400_000, 0]);
    const pauseUsMax = random.pick([2_000, 20_000, 20_000, 120_000]);
    for (let rounds = random.between(2, 12); rounds > 0; rounds--) {
      for (let process = 0; process < mix.clients; process++) {
        const actions = Array.from({ length: random.between(1, 6) }, () => drawAction(draw, mix, writesPerMillion));
        operations.push(burst(process, random.between(0, pauseUsMax), actions));
      }
      plannedUs += pauseUsMax / 2 + 10_000;
    }
  }
  return operations;
}

export async function perform(driver: Driver, given: Action, calls: Calls, hasSnapshots: boolean): Promise<void> {
  const action = given as SharedAction;
  switch (action.do) {
    case "write": {
      const changes = action.changes.map(changeOf);
      const id = calls.submit(changes);
      await driver.write(changes, action.isSynced);
      return calls.publish({ type: "written", id, isSynced: action.isSynced });
    }
    case "get":
      return calls.get(driver, action.space, action.key);
    case "scan":
      return calls.scan(driver, action, hasSnapshots);
    case "flush": {
      const id = calls.begin();
      await driver.flush();
      return calls.publish({ type: "flushed", id });
    }
    default:
      return driver.perform(given, calls);
  }
}
