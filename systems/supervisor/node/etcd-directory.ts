/**
 * Reads where the log of a stopped etcd ends, and copies its data directory so that the copy starts as a new cluster of
 * one member.
 *
 * `etcd --force-new-cluster` is not used. It keeps the cluster id, and discards the entries above the stored commit
 * index, which include the last acknowledged writes.
 *
 * Instead, the copy's write-ahead log gets a new cluster id, commits every entry, and ends with membership changes that
 * leave one voter.
 */
import { randomBytes } from "node:crypto";
import fs from "node:fs";
import { dirname, join } from "node:path";
import { syncDirectory } from "../../../runtime/real/directory.ts";
import { type Bytes, bytesOfText } from "../../etcd/bytes.ts";
import { compareLogPositions } from "../../etcd/open/offline-backup.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import type { LogEnd, LogPosition } from "../driver.ts";
import { logEndOf } from "../lost-writes.ts";
import { encodeFields, Fields, RECORD, WalReader, type WalRecord, WalWriter } from "./etcd-wal.ts";

/**
 * Type numbers from etcd's raftpb. An entry is (type, term, index, data); a change is (request, type, member, JSON).
 */
const ENTRY = { normal: 0, change: 1 } as const;
const CHANGE = { add: 0, remove: 1, update: 2 } as const;

type Log = {
  readonly last: LogEnd;
  /** The highest term that the member has seen. */
  readonly term: number;
  readonly self: bigint;
  /** The ids of all members that any membership change in the log mentions. */
  readonly members: ReadonlySet<bigint>;
};

/**
 * Returns the last entry of a stopped etcd's log, or null if it has none. Throws DecodeError if the data is damaged,
 * and passes on errors of the file system.
 */
export function etcdPosition(directory: string): LogEnd | null {
  if (!fs.existsSync(join(directory, "member/wal"))) return null;
  const { last } = readLog(directory);
  if (last.index > 0 && !fs.existsSync(join(directory, "member/snap/db"))) throw new DecodeError(0, "db is missing.");
  return last.index === 0 ? null : last;
}

/**
 * Makes `target` a copy of `source` with another cluster id, in which the whole log is committed and ends with changes
 * that leave one voter. Returns the new last index. After a crash `target` is complete or absent.
 */
export function reseedEtcd(source: string, target: string, peerUrl: string): number {
  const log = readLog(source);
  const draft = `${target}.part`;
  for (const path of [draft, target]) fs.rmSync(path, { recursive: true, force: true });
  const wal = join(draft, "member/wal");
  const snap = join(draft, "member/snap");
  for (const path of [wal, snap]) fs.mkdirSync(path, { recursive: true, mode: 0o700 });
  const members = new Set(log.members);
  for (const name of fs.readdirSync(join(source, "member/snap"))) {
    const copy = join(snap, name);
    fs.copyFileSync(join(source, "member/snap", name), copy);
    writeSynced(copy, Buffer.alloc(0));
    if (name.endsWith(".snap")) for (const id of membersOfSnapshot(copy)) members.add(id);
  }
  const term = log.term + 1;
  const entries = foundingChanges(log.self, members, peerUrl).map((change, i) => ({
    type: RECORD.entry,
    data: encodeFields(ENTRY.change, term, log.last.index + 1 + i, change),
  }));
  const commit = log.last.index + entries.length;
  const ending = [...entries, { type: RECORD.state, data: encodeFields(term, 0, commit) }];
  const metadata = encodeFields(log.self, randomBytes(8).readBigUInt64LE() | 1n);
  const writer = new WalWriter();
  for (const { name, records, isLast } of filesOf(source)) {
    const frames = Array.from(records, (record) => writer.frame(rewritten(record, log.self, metadata)));
    if (isLast) for (const record of ending) frames.push(writer.frame(record));
    writeSynced(join(wal, name), Buffer.concat(frames));
  }
  for (const path of [wal, snap, dirname(wal), draft]) syncDirectory(path);
  fs.renameSync(draft, target);
  syncDirectory(dirname(target));
  return commit;
}

/**
 * Returns membership changes that leave `self` as the only voter, at `peerUrl`. Redundant changes are harmless, because
 * etcd skips those that do not apply, such as the promotion of a voter.
 */
function foundingChanges(self: bigint, members: ReadonlySet<bigint>, peerUrl: string): Bytes[] {
  const own = (type: number, more = ""): Bytes =>
    encodeFields(0, type, self, bytesOfText(`{"id":${self},"peerURLs":[${JSON.stringify(peerUrl)}]${more}}`));
  const removals = [...members].filter((id) => id !== self).map((id) => encodeFields(0, CHANGE.remove, id));
  return [own(CHANGE.add), own(CHANGE.add, ',"isPromote":true'), ...removals, own(CHANGE.update)];
}

/**
 * Returns a log record for the new cluster, with new metadata. An entry that removes this member becomes an empty
 * entry, because it would stop the member.
 */
function rewritten(record: WalRecord, self: bigint, metadata: Bytes): WalRecord {
  if (record.type === RECORD.metadata) return { ...record, data: metadata };
  if (record.type !== RECORD.entry) return record;
  const entry = new Fields(record.data);
  const change = changeOf(entry);
  if (change?.number(2) !== CHANGE.remove || change.ids(3)[0] !== self) return record;
  return { ...record, data: encodeFields(ENTRY.normal, entry.number(2), entry.number(3)) };
}

function changeOf(entry: Fields): Fields | null {
  return entry.number(1) === ENTRY.change ? new Fields(entry.bytes(4)) : null;
}

function readLog(directory: string): Log {
  const entries: LogPosition[] = [];
  let snapshot = { term: 0, index: 0 };
  let commit = 0;
  let term = 0;
  let self = 0n;
  const members = new Set<bigint>();
  for (const { records } of filesOf(directory)) {
    for (const { type, data } of records) {
      const fields = new Fields(data);
      if (type === RECORD.metadata) self = fields.ids(1)[0] ?? 0n;
      if (type === RECORD.state) term = fields.number(1);
      if (type === RECORD.state) commit = fields.number(3);
      if (type === RECORD.snapshot) snapshot = { term: fields.number(2), index: fields.number(1) };
      if (type !== RECORD.entry) continue;
      // In etcd's log, an entry replaces all earlier entries with the same or a higher index, so drop those first.
      const entry = { term: fields.number(2), index: fields.number(3) };
      while (entries.length > 0 && entries.at(-1)!.index >= entry.index) entries.pop();
      entries.push(entry);
      for (const id of changeOf(fields)?.ids(3) ?? []) members.add(id);
    }
  }
  if (self === 0n) throw new DecodeError(0, "the log names no member.");
  const later = entries.filter((entry) => compareLogPositions(entry, snapshot) > 0);
  const last = logEndOf([snapshot, ...later], Math.max(commit, snapshot.index));
  return { last, term: Math.max(term, last.term), self, members };
}

function* filesOf(directory: string): Generator<{ name: string; records: Iterable<WalRecord>; isLast: boolean }> {
  const folder = join(directory, "member/wal");
  const names = fs.readdirSync(folder).filter((name) => name.endsWith(".wal"));
  const reader = new WalReader();
  for (const [i, name] of names.sort().entries()) {
    const isLast = i === names.length - 1;
    yield { name, isLast, records: reader.records(fs.readFileSync(join(folder, name)), isLast) };
  }
}

/**
 * Returns the voters and learners in a snapshot file (snappb.Snapshot.data.metadata.conf_state). A torn file yields
 * none, because etcd skips it too.
 */
function membersOfSnapshot(file: string): bigint[] {
  try {
    const inner = (fields: Fields, field: number): Fields => new Fields(fields.bytes(field));
    const state = [2, 2, 1].reduce(inner, new Fields(fs.readFileSync(file, "latin1")));
    return [...state.ids(1), ...state.ids(2)];
  } catch (error) {
    if (error instanceof DecodeError) return [];
    throw error;
  }
}

/** Appends to a file, and syncs all of it. */
function writeSynced(file: string, bytes: Buffer): void {
  const fd = fs.openSync(file, "a", 0o600);
  try {
    fs.writeFileSync(fd, bytes);
    fs.fsyncSync(fd);
  } finally {
    fs.closeSync(fd);
  }
}
