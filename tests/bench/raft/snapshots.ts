/**
 * The longest pause of a member during a snapshot of 10 MB and of 100 MB, next to one `JSON.stringify` of the same
 * state, for the KV store and for an ordinary state. Times are processor times, so this needs Linux's /proc.
 */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { emptyStore, STORE_CODEC } from "../../../systems/kv/store.ts";
import { encodeBackup } from "../../../systems/raft/replica/backup.ts";
import { wrap } from "../../../systems/raft/replica/envelope.ts";
import { RESTORED_RECORD } from "../../../systems/raft/replica/group-record.ts";
import { stablePort } from "../../ports.ts";
import { headline } from "../measure.ts";

type Shape = { readonly name: string; readonly isStore: boolean; readonly recordBytes: number };
type Figures = { readonly pauseMs: number; readonly restartMs: number };

const SHAPES: readonly Shape[] = [
  { name: "KV store, values of 200 B", isStore: true, recordBytes: 200 },
  { name: "KV store, values of 100 kB", isStore: true, recordBytes: 100_000 },
  { name: "ordinary state, records of 200 B", isStore: false, recordBytes: 200 },
];
/** The size of a record's key, id and punctuation in JSON. */
const OVERHEAD_BYTES = 35;

/** Writes a backup of the state to `file`, and returns the time of one `JSON.stringify` of that state. */
function prepare({ isStore, recordBytes }: Shape, megabytes: number, file: string): number {
  const pairs = Array.from({ length: (megabytes * 1e6) / recordBytes }, (_, id): [string, unknown] => {
    const text = Buffer.from(`${id}`.padEnd(recordBytes - OVERHEAD_BYTES, "x")).toString();
    return [`user/${id}`, isStore ? text : { id, text }];
  });
  const state = Object.fromEntries(pairs);
  const before = process.cpuUsage();
  const json = JSON.stringify(state);
  const { user, system } = process.cpuUsage(before);
  const values = new Map(isStore ? (pairs as [string, string][]) : []);
  const bytes = isStore ? STORE_CODEC.encode({ ...emptyStore(), values }) : Buffer.from(json);
  fs.writeFileSync(file, encodeBackup(wrap([RESTORED_RECORD], bytes)));
  return (user + system) / 1_000;
}

async function measure(built: string, shape: Shape, megabytes: number): Promise<void> {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-snapshot-"));
  try {
    const backup = path.join(folder, "backup");
    const stringifyMs = prepare(shape, megabytes, backup);
    const config = { built, directory: path.join(folder, "n1"), port: await stablePort(2), isStore: shape.isStore };
    const member = path.join(import.meta.dirname, "snapshot-member.mjs");
    const run = (given: object): string =>
      execFileSync(process.execPath, [member, JSON.stringify(given)], { encoding: "utf8", stdio: "pipe" });
    run({ ...config, backup });
    const { pauseMs, restartMs }: Figures = JSON.parse(run(config));
    const times = `${pauseMs.toFixed(0)} ms against ${stringifyMs.toFixed(0)} ms`;
    const details = `${times}; restart ${restartMs.toFixed(0)} ms`;
    headline(`${shape.name}, ${megabytes} MB`, (pauseMs / stringifyMs).toFixed(2), details);
  } finally {
    fs.rmSync(folder, { recursive: true, force: true });
  }
}

/** `built` is the folder of a built package. */
export async function benchRaftSnapshots(built: string): Promise<void> {
  if (process.platform !== "linux") process.stdout.write("  skipped: it needs Linux\n");
  else for (const shape of SHAPES) for (const megabytes of [10, 100]) await measure(built, shape, megabytes);
}
