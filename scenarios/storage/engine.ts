/** The interface that a storage engine implements to be tested by these scenarios. Keys and values are byte strings. */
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

/** One action of a client, whose type is `do`. actions.ts defines the actions that all engines support. */
export type Action = { readonly do: string; readonly [field: string]: PlainJson };

export type Reader = {
  get(space: string, key: string): Promise<string | null>;
  iterator(space: string, range: KeyRange): Cursor;
};

/** The interface through which scenarios use an open store of any engine. */
export type Driver = Reader & {
  write(changes: readonly Change[], isSynced: boolean): Promise<void>;
  flush(): Promise<void>;
  close(): Promise<void>;
  /** Performs an action that is specific to this engine, and reports its results through `calls`. */
  perform(action: Action, calls: Calls): Promise<void>;
};

export type EngineUnderTest<S extends SettingsSpec> = {
  readonly settings: S;
  /** The names of the column families or trees that the workload uses and the commit model checks. */
  readonly spaces: readonly string[];
  /** The types of change to draw from; repeat a type to draw it more often. A merge must append its operand. */
  readonly changeTypes: readonly Change["type"][];
  /** True if commits become visible in commit order, and each iterator reads from one snapshot. */
  readonly hasSnapshots: boolean;
  /**
   * Opens or creates the store, with its column families or trees. `directory` is a child of "/", and may not exist
   * yet.
   */
  open(host: Host, directory: string, settings: Settings<S>): Promise<Driver>;
  /** Draws a random action that is specific to this engine. */
  drawAction(draw: Draw): Action;
  /** The name of the file that describes the store's other files and is replaced atomically, such as a manifest. */
  readonly rootFile: string;
  /** True if the engine cannot distinguish damage at the end of this file from an unfinished write. */
  isLog(path: string): boolean;
  /** Returns the maximum size of an idle store's files, given the total size of its current keys and values. */
  bytesMax(liveBytes: number, settings: Settings<S>): number;
  /** The marks that can trigger a fault. */
  readonly marks: readonly string[];
  /** Monitors of the engine's internal steps. */
  monitors?(control: Control, context: ScenarioContext<S>): readonly Monitor<never>[];
  readonly sentences?: Scenario["sentences"];
  readonly specification?: Specification<S>;
  readonly episodes?: FaultPolicy<S>["episodes"];
};
