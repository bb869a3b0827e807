/** What the scenarios of a storage engine need to know about it. Keys and values are byte strings. */
import type { PlainJson } from "../../checkers/history.ts";
import type { Monitor } from "../../checkers/monitor.ts";
import type { Change } from "../../checkers/storage/record.ts";
import type { FaultPolicy, Scenario, ScenarioContext, Specification } from "../../run/scenario.ts";
import type { Settings, SettingsSpec } from "../../run/settings.ts";
import type { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import type { Cursor, KeyRange } from "../../systems/storage/store.ts";
import type { Calls } from "./calls.ts";
import type { Draw } from "./draw.ts";

/** One step of a client: `do` names it. The shared ones are in actions.ts. */
export type Action = { readonly do: string; readonly [field: string]: PlainJson };

export type Reader = {
  get(space: string, key: string): Promise<string | null>;
  iterator(space: string, range: KeyRange): Cursor;
};

/** An open store. */
export type Driver = Reader & {
  write(changes: readonly Change[], isSynced: boolean): Promise<void>;
  flush(): Promise<void>;
  close(): Promise<void>;
  /** Performs one of the engine's own actions, and reports what it saw through `calls`. */
  perform(action: Action, calls: Calls): Promise<void>;
};

export type EngineUnderTest<S extends SettingsSpec> = {
  readonly settings: S;
  /** The column families or trees that the model follows. */
  readonly spaces: readonly string[];
  /** The types of change in its batches, each as often as it should be drawn. A merge must append its operand. */
  readonly changeTypes: readonly Change["type"][];
  /** Commits become visible in order, and each iterator reads one snapshot. */
  readonly hasSnapshots: boolean;
  /** Opens or creates the store, with its spaces, in a directory right below the root that may not exist yet. */
  open(host: Host, directory: string, settings: Settings<S>): Promise<Driver>;
  /** Draws one of the engine's own actions. */
  drawAction(draw: Draw): Action;
  /** The file that lists the others, and is replaced as a whole. */
  readonly rootFile: string;
  /** Whether damage at the end of this file cannot be told from an unfinished write. */
  isLog(path: string): boolean;
  /** The most that the files of a quiet store may take up, with this many bytes of present keys and values. */
  bytesMax(liveBytes: number, settings: Settings<S>): number;
  /** The marks that can trigger a fault. */
  readonly marks: readonly string[];
  /** Monitors of the engine's internal steps. */
  monitors?(control: Control, context: ScenarioContext<S>): readonly Monitor<never>[];
  readonly sentences?: Scenario["sentences"];
  readonly specification?: Specification<S>;
  readonly episodes?: FaultPolicy<S>["episodes"];
};
