/** The keys of the workloads. */
import type { EtcdContext } from "./settings.ts";

/** The range that contains all workload keys, which begin with "k". */
export const ALL_KEYS = { key: "k", range_end: "l" } as const;

export function etcdKeys({ settings }: EtcdContext): readonly string[] {
  return Array.from({ length: settings.keys }, (_, i) => `k${i}`);
}
