/** Presets for the setting `latencyUs`, the mean one-way latency of a link. */

export type LatencyPreset = "rack" | "datacenter" | "region" | "continent" | "internet";

type Range = {
  readonly kind: "integer";
  readonly min: number;
  readonly max: number;
  readonly isLogarithmic: true;
  readonly about: string;
};

/**
 * Ranges of network latency for typical deployments. Use one as `settings: { latencyUs: LATENCIES.internet }`, or with
 * `--set latencyUs=internet`.
 */
export const LATENCIES: { readonly [preset in LatencyPreset]: Range } = {
  rack: range({ min: 20, max: 200 }, "within a rack"),
  datacenter: range({ min: 100, max: 1_000 }, "within a data center"),
  region: range({ min: 500, max: 4_000 }, "between the zones of a region"),
  continent: range({ min: 5_000, max: 40_000 }, "between the regions of a continent"),
  internet: range({ min: 10_000, max: 150_000 }, "from a device over the internet"),
};

function range(bounds: { readonly min: number; readonly max: number }, where: string): Range {
  return { kind: "integer", ...bounds, isLogarithmic: true, about: `mean one-way latency ${where}, in microseconds` };
}
