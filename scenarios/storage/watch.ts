/** Notifies a storage engine's monitor of disk damage, and checks how much space the store takes up once it is idle. */
import type { Monitor } from "../../checkers/monitor.ts";
import { type Damage, StorageMonitor } from "../../checkers/storage/monitor.ts";
import type { StorageRecords } from "../../checkers/storage/record.ts";
import { type FaultKind, UNDETECTABLE_KINDS } from "../../nemesis/kinds/registry.ts";
import { listenTo, watchMonitors } from "../../run/monitors.ts";
import type { ScenarioContext, Watch, WatchOptions } from "../../run/scenario.ts";
import type { SettingsSpec } from "../../run/settings.ts";
import type { Control } from "../../sim/control.ts";
import type { LastingHarm } from "../../sim/disk/fault-ledger.ts";
import { directoryOf } from "./application.ts";
import type { EngineUnderTest } from "./engine.ts";

const SPACE_WITHIN_US = 15_000_000;

/**
 * Classifies permanent disk damage for the monitor. Returns null for a failed sync, which relaxes no check because the
 * engine receives the error.
 */
function damageOf({ kind, path }: LastingHarm, isLog: (path: string) => boolean): Damage | null {
  if (kind === "disk-failed-sync") return null;
  if (UNDETECTABLE_KINDS.includes(kind as FaultKind)) return "undetectable";
  return kind !== "disk-latent" && isLog(path) ? "log-tail" : "media";
}

export function watchEngine<S extends SettingsSpec>(
  engine: EngineUnderTest<S>,
  control: Control,
  context: ScenarioContext<S>,
  options: WatchOptions,
): Watch {
  const { nodes, settings } = context;
  const { disk } = control.host(nodes[0]!);
  const monitor = new StorageMonitor({ isVisibleInOrder: engine.hasSnapshots });
  let noticed = 0;
  const forgive = (): void => {
    for (; noticed < disk.lastingHarm.length; noticed++) {
      const damage = damageOf(disk.lastingHarm[noticed]!, engine.isLog);
      if (damage !== null) monitor.damage(damage);
    }
  };
  const monitors = [Object.assign(monitor, { forgive }), ...(engine.monitors?.(control, context) ?? [])];
  let directory = directoryOf(1);
  listenTo<StorageRecords>(control, {
    "storage-call": (record) => {
      if (record.type === "replaced") directory = record.directory;
    },
  });
  const excess = (): string | null => {
    if (monitor.hasUndetectableDamage) return null;
    const files = disk.fileSizes().filter(({ path }) => path.startsWith(`${directory}/`));
    const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
    const { liveBytes } = monitor.model.log;
    const bytesMax = engine.bytesMax(liveBytes, settings);
    return bytes <= bytesMax
      ? null
      : `${files.length} files take up ${bytes} bytes for ${liveBytes} bytes of data; the bound is ${bytesMax}`;
  };
  return {
    monitors: watchMonitors(control, nodes, options, monitors as Monitor<unknown>[]).monitors,
    silently: [{ name: "space-is-bounded", withinUs: SPACE_WITHIN_US, pending: excess }],
    counts: () => ({ commits: monitor.model.log.length }),
  };
}
