/**
 * Types the records of a trace as a union, discriminated by `action`, for Seedbed's own code. The public `TraceRecord`
 * type allows any action, because programs build and read their own records. docs/reference/trace.md describes each
 * field.
 */
import type { LostChange } from "./disk/lost-changes.ts";
import type { PlainData } from "./host.ts";
import type { DropReason } from "./net/wire.ts";
import type { TraceRecord } from "./trace.ts";

type Open = { readonly [key: string]: PlainData | undefined };
type Texts = readonly string[];

/**
 * The trace fields of a packet. A datagram has `type` and `port`. A TCP segment has `segment`, `fromPort` and `port`.
 */
type Packet = { type?: string | null; port?: number; segment?: string; fromPort?: number };
type Connection = { port: number; peer: string; peerPort: number; error?: string };
type OfFault = { fault: number; kind: string };
type Crash = { reason: string; incarnation: number; error?: string; isRefusal?: boolean };
type Entry = { process: number; f: string; key?: string; value: PlainData; result?: PlainData; error?: PlainData };

/**
 * The trace fields for the requests and responses that a protocol decoder found in a write. SQLite, which has no
 * connection, logs its statements with the same fields.
 */
export type Decoded = {
  to: string;
  port?: number;
  protocol?: string;
  connection?: number;
  requests?: Texts;
  responses?: Texts;
  status?: string;
  code?: string | undefined;
};

type Write = Decoded & {
  length: number;
  port: number;
  peerPort: number;
  position: number;
  messages?: Texts;
  streams?: readonly number[];
  scripts?: { readonly [label: string]: string };
  part?: string;
};

type DiskVerb = "open" | "close" | "read" | "write" | "append" | "truncate" | "sync" | "size" | "rename" | "unlink";
type DiskAction = `disk.${DiskVerb | "mkdir" | "rmdir" | "list" | "syncDir"}`;

type OfHosts = { [A in DiskAction]: { path: string; to?: string; length: number; ordinal: number; result: string } } & {
  [A in `client.${"invoke" | "ok" | "fail" | "info"}`]: Entry;
} & { [A in `net.${"refused" | "end" | "drain" | "close" | "reset" | "clean-close" | "blackhole"}`]: Connection } & {
  "host.boot": { incarnation: number; isClusterFirst: boolean; version?: string };
  "host.upgrade": { to: string };
  "host.kill": Crash;
  "host.power-loss": Crash;
  "host.stop": { incarnation: number };
  "host.pause": undefined;
  "host.wipe": undefined;
  "host.resume": { waited: number };
  "host.log": Open & { message: string };
  "host.observe": Open & { observed: string };
  "host.print": { stream: string; text: string; isPartial?: boolean };
  "action.begin": { name: string };
  "action.end": { name: string; error?: string };
  "net.send": Packet & { to: string; ordinal: number; content?: string; messages?: Texts; code?: string };
  "net.deliver": Packet & { from: string; ordinal: number; isCopy: boolean };
  "net.write": Write;
  "net.open": Connection & { isAccepted: boolean };
  "net.data": Connection & { position: number };
  "net.segment": { from: string; segment: string; ack: number; length: number; fromPort: number; port: number };
  "net.drop": Packet & { to: string; ordinal?: number; reason: DropReason };
  "net.late": Packet & { to: string; ordinal: number; afterUs: number };
  "net.hold": { to: string; ordinal: number };
  "disk.interrupted": { operation: string; path: string };
  "disk.power-loss": { [name in `sectors${"Kept" | "Lost" | "Torn"}` | "lengthsLost" | "namesLost"]: number } & {
    lost: readonly LostChange[];
  };
  "disk.harm": { kind: string; path: string; what: string };
  "nemesis.quarantine": undefined;
};

/** The data of the trace records whose `host` may be null, by action. */
type OfRun = {
  "nemesis.strike": OfFault & { hosts?: Texts; links?: Texts };
  "nemesis.effect": OfFault;
  "nemesis.heal": OfFault & { effects: number };
  "nemesis.miss": OfFault & { reason: string };
  "nemesis.refuse": OfFault & { reason: string };
  "nemesis.script": { text: string; line?: string; isResult?: boolean; isFailure?: boolean };
  "property.violated": { property: string; details?: PlainData; designRule?: string };
};

export type Action = keyof OfHosts | keyof OfRun;

export type DataOf<A extends Action> = Readonly<(OfHosts & OfRun)[A]>;

export type RecordOf<A extends Action> = A extends Action
  ? Pick<TraceRecord, "event" | "timeUs" | "cause"> & {
      readonly action: A;
      readonly host: A extends keyof OfHosts ? string : string | null;
    } & (DataOf<A> extends undefined ? { readonly data?: never } : { readonly data: DataOf<A> })
  : never;

export type TypedRecord = RecordOf<Action>;

export type Trace = readonly TypedRecord[];

/**
 * Casts a trace to the typed union, without checking. A record with an action unknown to Seedbed matches no case of the
 * union, so code that switches on the action skips it.
 */
export function typed(trace: readonly TraceRecord[]): Trace {
  return trace as Trace;
}

export function isRecord<A extends Action>(record: TraceRecord | undefined, ...actions: A[]): record is RecordOf<A> {
  return actions.includes(record?.action as A);
}

/** Returns the trace records that have one of these actions, each with its index in the trace as `at`. */
export function recordsOf<A extends Action>(
  trace: readonly TraceRecord[],
  ...actions: A[]
): (RecordOf<A> & { readonly at: number })[] {
  const places = trace.map((_, at) => at).filter((at) => actions.includes(trace[at]!.action as A));
  return places.map((at) => ({ ...(trace[at] as RecordOf<A>), at }));
}

export function isOfClient(record: TraceRecord): record is RecordOf<Extract<Action, `client.${string}`>> {
  return record.action.startsWith("client.");
}

/** True if the record is for a completed disk operation on a file or a directory. */
export function isOfFile(record: TraceRecord): record is RecordOf<DiskAction> {
  return record.action.startsWith("disk.") && record.data?.["result"] !== undefined;
}
