/**
 * Makes a backup with a crowd: so many synthetic clients that their deduplication records are just below a limit. No
 * run is long enough to submit that many commands, so a group starts from such a backup, and its first commands cross
 * the limit.
 */
import { withVersion } from "../../../systems/kit/sealed.ts";
import { encode, TEXT } from "../../../systems/kit/shape.ts";
import { decodeBackup, encodeBackup } from "../../../systems/raft/replica/backup.ts";
import { unwrap, wrap } from "../../../systems/raft/replica/envelope.ts";
import { RESTORED_RECORD } from "../../../systems/raft/replica/group-record.ts";
import { COUNT_KEPT, LENGTH_KEPT, Sessions, SLACK } from "../../../systems/raft/replica/sessions.ts";
import { storeOutcome } from "../../../systems/raft/replica/stored-outcome.ts";
import { jsonState } from "../../../systems/raft/replica-json.ts";

/** The synthetic clients `c0`, `c1`, …, each with one recorded command that returned `result`. `c0` is the oldest. */
export type Crowd = {
  readonly limit: "clients" | "results";
  readonly clients: number;
  /** The documented limits guarantee that the records of client `c<keptFrom>` and all newer clients outlast the run. */
  readonly keptFrom: number;
  readonly result: string;
};

/** The sequence number of the one command of each synthetic client. The run's real clients use higher numbers. */
export const CROWD_SEQUENCE = 5;

/** More commands with client ids than any run submits. */
const RUN_COMMANDS = 2_500;

/** Returns the number of clients above which old deduplication records expire. They do so in batches. */
export function clientsMax(): number {
  return Math.floor(SLACK * COUNT_KEPT.value);
}

/** Returns a set of synthetic clients that is just below one of the two limits at which old records expire. */
export function crowdNear(limit: Crowd["limit"]): Crowd {
  // Results are dropped above `SLACK`, or 100/88.9, times `LENGTH_KEPT`.
  if (limit === "results") return { limit, clients: 100, keptFrom: 70, result: " ".repeat(LENGTH_KEPT.value / 89) };
  return { limit, clients: clientsMax() - 1, keptFrom: clientsMax() - COUNT_KEPT.value + RUN_COMMANDS, result: "" };
}

/** Returns a backup of `state` with the synthetic clients' deduplication records, in release 0.11.0's format. */
export function backupOf({ clients, result }: Crowd, state: object): Uint8Array {
  const session = [-1, [[CROWD_SEQUENCE, storeOutcome({ result })]]];
  const sessions = Array.from({ length: clients }, (_, number) => [`c${number}`, session]);
  const part = { name: "sessions", save: () => encode(withVersion(1, TEXT), JSON.stringify([sessions, []])) };
  return encodeBackup(wrap([RESTORED_RECORD, part], jsonState().encode(state)));
}

/** Returns a KV store's backup with `clients` synthetic sessions added. These are newer than the existing sessions. */
export function withCrowd(backup: Uint8Array, clients: number): Uint8Array {
  const { sections, state } = unwrap(decodeBackup(backup).state);
  const sessions = new Sessions(1);
  sessions.load(sections.find(({ name }) => name === sessions.name)?.bytes ?? null);
  const sequence = sessions.highest + 1_000;
  for (let number = 0; number < clients; number++) sessions.record(String(number), sequence, { result: true });
  const others = sections.flatMap(({ name, bytes }) => (name === sessions.name ? [] : { name, save: () => bytes }));
  return encodeBackup(wrap([...others, sessions], state));
}
