/** Scenario settings for the LSM tree's options. The sizes are tiny, so that a few kilobytes fill several levels. */
import type { Settings, SettingsSpec } from "../../run/settings.ts";
import type { LsmOptions, Tuning } from "../../systems/lsm/options.ts";
import { FAMILIES } from "./families.ts";

type Choice<T> = { readonly kind: "choice"; readonly of: readonly T[]; readonly about: string };

export type LsmSpec = { readonly [Name in keyof Tuning | "valueBytesMax"]: Choice<number> } & {
  readonly paranoid: SettingsSpec[string] & { readonly kind: "boolean" };
};
export type LsmSettings = Settings<LsmSpec>;

const choice = (of: readonly number[], about: string): Choice<number> => ({ kind: "choice", of, about });

export const SETTINGS: LsmSpec = {
  valueBytesMax: choice([8, 20, 40, 200], "length of the longest value"),
  cacheBytes: choice([0, 600, 2_000, 50_000], "size of the block cache"),
  indexBytes: choice([300, 100_000, 100_000], "memory for the indexes of tables"),
  openTables: choice([2, 8, 100, 100], "table files that stay open"),
  memtableBytes: choice([300, 800, 2_000, 4_000], "size at which a memtable is flushed"),
  blockBytes: choice([30, 100, 200, 1_000], "size of a block"),
  tableBytes: choice([200, 500, 2_000], "size at which a compaction starts a new table"),
  bloomBitsPerKey: choice([0, 2, 10], "size of the Bloom filters"),
  level0Tables: choice([1, 2, 4], "tables at which level 0 is compacted"),
  level1Bytes: choice([200, 600, 3_000], "target size of level 1"),
  levelRatio: choice([2, 3, 10], "growth from one level to the next"),
  rangeDeletes: choice([1, 3, 20], "range deletes beyond which tables are rewritten"),
  sliceBytes: choice([200, 2_000, 20_000], "input after which a compaction yields"),
  paranoid: { kind: "boolean", truePerMillion: 400_000, about: "sync the log's header before a write is acknowledged" },
};

export function optionsOf(settings: LsmSettings): LsmOptions {
  const names = Object.keys(SETTINGS).filter((name) => name !== "valueBytesMax") as (keyof LsmSpec)[];
  return { ...Object.fromEntries(names.map((name) => [name, settings[name]])), families: FAMILIES };
}
