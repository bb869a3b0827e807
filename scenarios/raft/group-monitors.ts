/**
 * Runs Raft's monitors for many groups on nested hosts. Each group gets its own instance of a monitor, and all
 * instances share one verdict.
 */
import type { Listeners, Moment, Monitor, Violation } from "../../checkers/monitor.ts";
import { RaftCountsMonitor } from "../../checkers/raft/counts-monitor.ts";
import { RaftDistrustMonitor } from "../../checkers/raft/distrust-monitor.ts";
import { RaftFilesMonitor } from "../../checkers/raft/files-monitor.ts";
import { RaftMonitor } from "../../checkers/raft/monitor.ts";
import type { RaftDurableLog, RaftRecords, RaftStateRecord } from "../../checkers/raft/record.ts";
import { RaftTurnsMonitor } from "../../checkers/raft/turns/monitor.ts";
import { RaftWireMonitor } from "../../checkers/raft/wire-monitor.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Control } from "../../sim/control.ts";
import type { Nested, NestedLifeRecord } from "../../systems/kit/nested-host.ts";
import { readDurableLog } from "../../systems/raft/durable-log.ts";

export type GroupRecords = { readonly [Kind in keyof RaftRecords as `nested/${Kind}`]: Nested<RaftRecords[Kind]> } & {
  readonly "nested.life": NestedLifeRecord;
};

type Listener = (record: unknown, moment: Moment) => void;
type Damage = Parameters<NonNullable<Monitor<RaftRecords>["forgive"]>>;
/**
 * Creates the monitor of the group `label`, given a record of that group. Returns null to skip the record and try again
 * at the next.
 */
type Create = (label: string, record: unknown) => Monitor<RaftRecords> | null;
type Instance = { readonly label: string; readonly monitor: Monitor<RaftRecords>; reportedCount: number };

class EachGroup implements Monitor<GroupRecords> {
  readonly name: string;
  readonly listens: Listeners<GroupRecords>;
  readonly violations: Violation[] = [];
  readonly #create: Create;
  readonly #instances: Map<string, Instance> = new Map();
  readonly #damages: Damage[] = [];
  #judged = 0;

  /** `sample` is an instance of the monitor that supplies only the name and the kinds of records to listen to. */
  constructor(sample: Monitor<RaftRecords>, create: Create) {
    this.name = sample.name;
    this.#create = create;
    const listeners = Object.keys(sample.listens).map((kind): [string, Listener] =>
      kind.startsWith("host.")
        ? [kind, (host, moment) => this.#instances.forEach((each) => void this.#pass(each, kind, host, moment))]
        : [`nested/${kind}`, (record, moment) => this.#route(kind, record as Nested<unknown>, moment)],
    );
    this.listens = Object.fromEntries(listeners);
  }

  forgive(...damage: Damage): void {
    this.#damages.push(damage);
    for (const { monitor } of this.#instances.values()) monitor.forgive?.(...damage);
  }

  judged(): number {
    return this.#judged;
  }

  #route(kind: string, { label, data }: Nested<unknown>, moment: Moment): void {
    let instance = this.#instances.get(label);
    if (instance === undefined) {
      const monitor = this.#create(label, data);
      if (monitor === null) return;
      for (const damage of this.#damages) monitor.forgive?.(...damage);
      instance = { label, monitor, reportedCount: 0 };
      this.#instances.set(label, instance);
    }
    this.#judged += 1;
    this.#pass(instance, kind, data, moment);
  }

  #pass(instance: Instance, kind: string, record: unknown, moment: Moment): void {
    const { label, monitor } = instance;
    // The listener exists, because every instance of a monitor listens to the same kinds of records.
    (monitor.listens as { readonly [kind: string]: Listener })[kind]!(record, moment);
    for (; instance.reportedCount < monitor.violations.length; instance.reportedCount++) {
      const violation = monitor.violations[instance.reportedCount]!;
      this.violations.push({ ...violation, message: `In group ${label}, ${violation.message}` });
    }
  }
}

export type GroupChecks = { readonly isWatchedClosely: boolean; readonly hasInputChecks: boolean };

/**
 * Returns the Raft monitors for all groups. They are the same as for a single group (watch.ts), and the same settings
 * enable them.
 */
export function groupMonitors(control: Control, checks: GroupChecks): Monitor<GroupRecords>[] {
  const folders = new Map<string, string>();
  listenTo<GroupRecords>(control, {
    "nested.life": ({ label, directory }, { host }) => void folders.set(`${label} ${host}`, `${directory}/`),
  });
  const diskOf = (label: string, host: string) => {
    const { disk } = control.host(host);
    const folder = folders.get(`${label} ${host}`)!; // A nested host reports its folder at its start.
    return {
      hasLastingHarm: disk.hasLastingHarm,
      fileSizes: () => disk.fileSizes().filter(({ path }) => path.startsWith(folder)),
      durableFiles: () => disk.durableFiles().filter(({ path }) => path.startsWith(folder)),
    };
  };
  const safety = (label: string, voters: readonly number[]): RaftMonitor => {
    const readDisk = (host: string): RaftDurableLog => readDurableLog(diskOf(label, host).durableFiles());
    const isForgiven = (host: string): boolean => control.quarantined.has(host);
    return new RaftMonitor({ voters, isForgiven, ...(checks.isWatchedClosely ? { readDisk } : {}) });
  };
  const each = (create: (label: string) => Monitor<RaftRecords>): EachGroup => new EachGroup(create(""), create);
  return [
    // The first record with voters gives the initial configuration. Earlier records are from empty members that wait to
    // be added.
    new EachGroup(safety("", []), (label, record) => {
      const voters = (record as RaftStateRecord).configuration?.voters ?? [];
      return voters.length === 0 ? null : safety(label, voters);
    }),
    each(() => new RaftDistrustMonitor()),
    ...(checks.isWatchedClosely ? [each(() => new RaftCountsMonitor())] : []),
    ...(checks.hasInputChecks
      ? [
          each(() => new RaftTurnsMonitor()),
          each(() => new RaftWireMonitor()),
          each((label) => new RaftFilesMonitor((host) => diskOf(label, host))),
        ]
      : []),
  ];
}
