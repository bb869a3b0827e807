/**
 * The workload with which `checkEveryCrash` tests a storage engine. The notes that it saves before a crash are records
 * for the commit model, which then checks the recovered contents.
 */
import type { Violation } from "../../checkers/monitor.ts";
import { CommitModel } from "../../checkers/storage/commit-model.ts";
import type { CallRecord, CommitRecord } from "../../checkers/storage/record.ts";
import type { CrashCheck } from "../../run/crash/check-every-crash.ts";
import type { Settings, SettingsSpec } from "../../run/settings.ts";
import type { Channel, Host } from "../../sim/host.ts";
import { Random } from "../../sim/random.ts";
import { perform } from "./actions.ts";
import { Calls } from "./calls.ts";
import { Draw, type Shape } from "./draw.ts";
import type { Action, EngineUnderTest } from "./engine.ts";

type ModelRecord = CallRecord | (CommitRecord & { readonly type: "commit" });
type Note = readonly ModelRecord[];

export type CrashWorkload<S extends SettingsSpec> = Pick<Shape, "keys" | "valueBytesMax"> & {
  readonly engine: EngineUnderTest<S>;
  readonly settings: Settings<S>;
  readonly seed: string;
  /** Number of rounds in the workload. In each round, up to four calls run concurrently. */
  readonly rounds: number;
  /** Receives the marks that the workload reaches, such as compactions and splits. */
  readonly onMark?: (name: string) => void;
};

const DIRECTORY = "/store";
/** After each recovery, up to this many keys are also read with `get`, which uses a different code path than a scan. */
const GETS = 6;

export function engineCrashCheck<S extends SettingsSpec>(workload: CrashWorkload<S>): CrashCheck<Host, Note> {
  return {
    program: (host) => host,
    workload: (host, note) => runWorkload(workload, reporting(host, note, workload.onMark)),
    verify: (host, notes, note) => verify(workload, reporting(host, note), notes),
  };
}

/**
 * Returns a view of the host that passes the commit model's records to `note`. Each note adds a crash point, so records
 * are buffered until one changes what a recovery may or must find.
 */
function reporting(host: Host, note: (note: Note) => void, onMark?: (name: string) => void): Host {
  const waiting: ModelRecord[] = [];
  const add = (record: ModelRecord): void => {
    const { type } = record;
    if (type === "got" || type === "scanned" || type === "pinned") return;
    waiting.push(record);
    if (type === "commit" || type === "flushed" || (type === "written" && record.isSynced)) note(waiting.splice(0));
  };
  const channels: { readonly [kind: string]: Channel<never> } = {
    "storage-commit": {
      hasSubscribers: true,
      publish: ({ changes }: CommitRecord) => add({ type: "commit", changes }),
    },
    "storage-call": { hasSubscribers: true, publish: add },
  };
  return {
    ...host,
    channel: <Data>(kind: string) => (channels[kind] as Channel<Data> | undefined) ?? host.channel(kind),
    mark: onMark ?? host.mark,
  };
}

async function runWorkload<S extends SettingsSpec>(workload: CrashWorkload<S>, host: Host): Promise<void> {
  const { engine, settings, rounds } = workload;
  const random = new Random(workload.seed, "crash-workload");
  const draw = new Draw(random, { ...engine, ...workload });
  const calls = new Calls(host);
  // Vary the sync rate: few syncs leave much for a crash to lose, and many syncs require much to survive.
  let syncsPerMillion = 0;
  const drawAction = (): Action => {
    if (random.chance(150_000)) return engine.drawAction(draw);
    if (random.chance(30_000)) return { do: "flush" };
    return { do: "write", changes: draw.batch(), isSynced: random.chance(syncsPerMillion) };
  };
  for (let session = 0; session < 2; session++) {
    const driver = await engine.open(host, DIRECTORY, settings);
    for (let round = 0; round < rounds / 2; round++) {
      if (round % 5 === 0) {
        draw.shift();
        syncsPerMillion = random.pick([50_000, 300_000, 700_000]);
      }
      const actions = Array.from({ length: random.between(1, 4) }, drawAction);
      await Promise.all(actions.map((action) => perform(driver, action, calls, engine.hasSnapshots)));
      if (random.chance(300_000)) await host.timers.sleep(random.logarithmic(100, 20_000));
    }
    const id = calls.begin();
    await driver.close();
    calls.publish({ type: "flushed", id });
  }
}

async function verify<S extends SettingsSpec>(
  { engine, settings }: CrashWorkload<S>,
  host: Host,
  notes: readonly Note[],
): Promise<void> {
  const model = new CommitModel({ isVisibleInOrder: engine.hasSnapshots });
  for (const note of notes)
    for (const record of note) demand(record.type === "commit" ? model.commit(record.changes) : model.call(record));
  const calls = new Calls(host);
  const driver = await engine.open(host, DIRECTORY, settings);
  const contents = await calls.contents(driver, engine.spaces);
  demand(model.checkRecovery(contents));
  const space = host.random.pick(engine.spaces);
  const entries = contents[space]!;
  for (let i = 0; i < entries.length; i += Math.ceil(entries.length / GETS)) {
    const [key, value] = entries[i]!;
    host.always((await driver.get(space, key)) === value, "get agrees with a scan", () => ({ space, key }));
  }
  if (host.boot.incarnation > 2) return;
  // A synced write must also make all recovered data durable. The second crash tests that.
  calls.publish({ type: "recovered", contents });
  const changes = [{ type: "put", space, key: "recovered", value: [1_000_000, 20] }];
  await perform(driver, { do: "write", changes, isSynced: true }, calls, engine.hasSnapshots);
}

function demand(violation: Violation | null): void {
  if (violation !== null) throw new Error(`${violation.property}: ${violation.message}`);
}
