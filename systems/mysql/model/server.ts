/** A simulated MariaDB server with one table of ids and values, in one replication domain. */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import type { ServerRecord, Transaction } from "../../../checkers/mysql/record.ts";
import type { Host, Program } from "../../../sim/host.ts";
import { crc32 } from "../../kit/checksum.ts";
import { type Checksum, type IdRange, ServerError, type ServerStatus } from "../driver.ts";
import type { Gtid, Position } from "../position.ts";
import { isInRange } from "../routing.ts";
import { serveCalls } from "./calls.ts";
import { Data, queue, type Row } from "./data.ts";
import { Replicator } from "./replication.ts";

export type ServerOptions = {
  /** MySQL's `server_id`, which must be unique among the servers. */
  readonly id: number;
  /** A replica waits up to this long before it applies what it has received. Default: 0. */
  readonly lagUsMax?: number;
  /** Simulates a long transaction: a replica applies nothing for `forUs`, starting `atUs` after each boot. */
  readonly stall?: { readonly atUs: number; readonly forUs: number };
};

/** The outcome of a write. `refused`: the server is read-only. `unknown`: the session was disconnected or timed out. */
export type WriteOutcome = "ok" | "refused" | "unknown";

type Sum = Omit<Checksum, "table">;

export type RemoteMethods = {
  status(): ServerStatus;
  count(range: IdRange): number;
  get(id: number): string | null;
  checksum(): Sum;
  snapshot(): { readonly id: string; readonly position: Position; readonly checksum: Sum };
  next(snapshot: string, offset: number, rowsMax: number): readonly Row[];
  release(snapshot: string): void;
  write(id: number, value: string): Promise<WriteOutcome>;
  open(epoch: number, isSemiSync: boolean): Promise<void>;
  close(epoch: number): Promise<void>;
  replicate(epoch: number, source: string, acknowledges: boolean): Promise<void>;
  stop(epoch: number): Promise<void>;
  detach(epoch: number): Promise<void>;
  reset(epoch: number): Promise<void>;
  load(epoch: number, rows: readonly Row[]): Promise<void>;
  position(epoch: number, position: Position): Promise<void>;
  prune(epoch: number, keep: IdRange, rowsMax: number): Promise<number>;
};

const SNAPSHOTS_MAX = 8;

const positionOf = (gtid: Gtid | null): Position => (gtid === null ? [] : [gtid]);

function sumOf(rows: ReadonlyMap<number, string>): Sum {
  const text = JSON.stringify([...rows].sort(([a], [b]) => a - b));
  return { rows: rows.size, hash: crc32(new TextEncoder().encode(text)).toString(16) };
}

export function mysqlServer(options: ServerOptions): Program {
  refuseUnknown("mysqlServer", options, { names: "id lagUsMax stall" });
  return async (host) => serveCalls(host, methodsOf(host, await Data.open(host), options));
}

function methodsOf(host: Host, data: Data, { id: server, lagUsMax = 0, stall }: ServerOptions): RemoteMethods {
  let isReadOnly = true;
  let isSemiSync = false;
  /** One callback for each client session whose transaction is logged but not yet committed, in log order. */
  const sessions: ((isAcknowledged: boolean) => void)[] = [];
  const snapshots = new Map<string, readonly Row[]>();
  let snapshotCount = 0;
  const runSerially = queue();
  const fail = (detail: string): never => {
    throw new ServerError("failed", host.name, detail);
  };
  const show = (): void =>
    host.observe("mysql.server", (): ServerRecord => {
      const start = data.start?.sequence ?? 0;
      return { isReadOnly, start, log: data.log, committed: start + data.committed, rows: data.rows };
    });
  const commit = (count: number, isAcknowledged: boolean): void => {
    if (count <= data.committed) return;
    const done = sessions.splice(0, count - data.committed);
    data.commit(count);
    show();
    for (const end of done) end(isAcknowledged);
  };
  const replicator = new Replicator(host, data, {
    onAcknowledged: (count) => commit(count, true),
    apply: async (relay) => {
      if (lagUsMax > 0) await host.timers.sleep(host.random.below(lagUsMax));
      const stalledUs = host.clock.monotonicUs() - (stall?.atUs ?? Infinity);
      if (stalledUs >= 0 && stalledUs < stall!.forUs) await host.timers.sleep(stall!.forUs - stalledUs);
      await runSerially(async () => {
        const transactions = relay().splice(0);
        if (transactions.length === 0) return;
        await data.store({ kind: "log", transactions });
        commit(data.log.length, true);
        replicator.feed();
      });
    },
  });
  /** Appends a transaction to the binary log. `end` is called later, when it commits or its session is disconnected. */
  const log = async (
    writes: Transaction["writes"],
    end: (isAcknowledged: boolean, logged: Transaction) => void,
  ): Promise<void> => {
    const transaction = { gtid: { domain: 0, server, sequence: (data.gtidAfter()?.sequence ?? 0) + 1 }, writes };
    host.observe("mysql.logged", () => transaction);
    await data.store({ kind: "log", transactions: [transaction] });
    sessions.push((isAcknowledged) => end(isAcknowledged, transaction));
    if (!isSemiSync) commit(data.log.length, true);
    replicator.feed();
  };
  const fenced = (epoch: number, change: () => Promise<void> | void): Promise<void> =>
    runSerially(async () => {
      if (epoch < data.epoch) {
        host.mark("mysql.fenced");
        throw new ServerError("fenced", host.name, `epoch ${epoch} is over; another manager has epoch ${data.epoch}.`);
      }
      if (epoch > data.epoch) await data.store({ kind: "epoch", epoch });
      await change();
      show();
    });
  /** Switches semi-synchronous mode. As in MariaDB, switching it off reports success to all waiting sessions. */
  const setSemiSync = (isOn: boolean): void => {
    isSemiSync = isOn;
    if (!isOn) commit(data.log.length, true);
  };
  const setSource = async (source: string | null): Promise<void> => {
    replicator.stop();
    if (source !== data.source) await data.store({ kind: "source", source });
  };
  show();
  return {
    status: () => ({
      ...{ isReadOnly, isSemiSync, applied: positionOf(data.gtidAfter()) },
      ...{ history: data.history(), replication: replicator.status() },
    }),
    count: (range) => [...data.rows.keys()].filter((id) => isInRange(range, id)).length,
    get: (id) => data.rows.get(id) ?? null,
    checksum: () => sumOf(data.rows),
    snapshot: () => {
      const id = `${host.boot.incarnation}.${++snapshotCount}`;
      snapshots.delete(`${host.boot.incarnation}.${snapshotCount - SNAPSHOTS_MAX}`);
      snapshots.set(id, [...data.rows]);
      return { id, position: positionOf(data.gtidAfter(data.committed)), checksum: sumOf(data.rows) };
    },
    next: (id, offset, rowsMax) =>
      (snapshots.get(id) ?? fail("the snapshot has ended.")).slice(offset, offset + rowsMax),
    release: (id) => void snapshots.delete(id),
    write: (id, value) =>
      new Promise((resolve) =>
        runSerially(async () => {
          if (isReadOnly) return resolve("refused");
          await log([[id, value]], (isAcknowledged, transaction) => {
            if (isAcknowledged) host.observe("mysql.acknowledged", () => transaction);
            resolve(isAcknowledged ? "ok" : "unknown");
          });
        }),
      ),
    open: (epoch, isOn) =>
      fenced(epoch, () => {
        setSemiSync(isOn);
        isReadOnly = false;
      }),
    close: (epoch) =>
      fenced(epoch, () => {
        isReadOnly = true;
        commit(data.log.length, false);
      }),
    replicate: (epoch, source, acknowledges) =>
      fenced(epoch, async () => {
        setSemiSync(false);
        await setSource(source);
        replicator.start(source, acknowledges);
      }),
    stop: (epoch) => fenced(epoch, () => replicator.stopReceiving()),
    detach: (epoch) => fenced(epoch, () => setSource(null)),
    reset: (epoch) =>
      fenced(epoch, async () => {
        if (!isReadOnly || data.source !== null) fail("only a closed and detached server can be reset.");
        await data.store({ kind: "reset" });
      }),
    load: (epoch, rows) => fenced(epoch, () => data.store({ kind: "rows", rows })),
    position: (epoch, [gtid = null]) => fenced(epoch, () => data.store({ kind: "start", gtid })),
    prune: (epoch, keep, rowsMax) =>
      new Promise((resolve, reject) =>
        fenced(epoch, async () => {
          const ids = [...data.rows.keys()].filter((id) => !isInRange(keep, id)).slice(0, rowsMax);
          if (ids.length === 0) return resolve(0);
          await log(
            ids.map((id) => [id, null]),
            () => resolve(ids.length),
          );
        }).catch(reject),
      ),
  };
}
