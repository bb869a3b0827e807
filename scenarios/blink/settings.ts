/** Scenario settings for the B-link tree's options. The sizes are tiny, so that rare code paths run often. */
import type { Setting, Settings } from "../../run/settings.ts";
import type { BlinkOptions } from "../../systems/blink/options.ts";

type Drawn = { readonly kind: "choice"; readonly of: readonly number[]; readonly about: string };

type Options = Required<BlinkOptions>;

type OptionsSpec = {
  readonly [Name in keyof Options]: Omit<Drawn, "of"> & { readonly of: readonly Options[Name][] };
};

export type BlinkSpec = OptionsSpec & {
  readonly keys: Extract<Setting, { readonly kind: "integer" }>;
  readonly valueBytesMax: Drawn;
};

const OPTIONS: OptionsSpec = {
  cacheBytes: { kind: "choice", of: [512, 4_096, 4_096, 65_536], about: "memory for pages and deltas" },
  pageBytes: { kind: "choice", of: [48, 96, 200, 600], about: "size at which a page splits" },
  deltasMax: { kind: "choice", of: [1, 2, 4, 8], about: "deltas at which a page is consolidated" },
  segmentBytes: { kind: "choice", of: [512, 2_048, 8_192], about: "size of a log file" },
  bufferBytes: { kind: "choice", of: [256, 1_024, 8_192], about: "size of a write to the log" },
  spacePercent: { kind: "choice", of: [130, 200, 400], about: "size of the log, relative to the base pages" },
  flushEveryMs: { kind: "choice", of: [0, 20, 500], about: "delay of the automatic flush" },
  writeThrough: { kind: "choice", of: [false, false, false, true], about: "each write waits for its file write" },
  yieldPerMillion: { kind: "choice", of: [0, 30_000, 100_000, 300_000], about: "share of page accesses that sleep" },
};

export const SETTINGS: BlinkSpec = {
  keys: { kind: "integer", min: 8, max: 120, isLogarithmic: true, about: "distinct keys" },
  valueBytesMax: { kind: "choice", of: [8, 40, 40, 300], about: "length of the longest value" },
  ...OPTIONS,
};

export function optionsOf(settings: Settings<BlinkSpec>): Required<BlinkOptions> {
  const names = Object.keys(OPTIONS) as (keyof Options)[];
  return Object.fromEntries(names.map((name) => [name, settings[name]])) as Required<BlinkOptions>;
}
