/**
 * A state of 100 MB in 500,000 records on three processes of `seedbed/raft`, with default options. Each founder gets a
 * steady stream of commands of 100 kB, also while it takes a snapshot. A fourth member joins once every founder has a
 * snapshot, and the run ends when it votes and every founder has taken three.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../etcd/servers.ts";
import { headline } from "../measure.ts";
import { FOUNDERS, Group, JOINER, post, type Status, sessionTo } from "./group.ts";

const FILLS = 50;
const RECORDS_PER_FILL = 10_000;
/** The length of a record's text. With its key and its id, a record has about 200 bytes of JSON. */
const TEXT_BYTES = 165;
const COMMAND = JSON.stringify(["ballast", "v".repeat(100_000)]);
/** The interval between two commands at each founder. The group gets 5 MB a second. */
const INTERVAL_MS = 60;
const SNAPSHOTS = 3;
/** The writes end after this time, even if the snapshots or the join are incomplete. */
const LOAD_MS_MAX = 80_000;

/** `longestMs` is the slowest command, and `gapMs` the longest time in which no founder acknowledged any command. */
type Load = {
  isOver: boolean;
  count: number;
  longestMs: number;
  gapMs: number;
  acknowledgedMs: number | null;
  readonly failures: string[];
};

/** Sends commands to one member at a fixed rate, without waiting for replies, until the load is over. */
async function writeSteadily(port: number, load: Load): Promise<void> {
  const session = sessionTo(port);
  const write = async (): Promise<void> => {
    const startMs = performance.now();
    const reply = await post(session, "/submit", COMMAND).catch((error) => ({ isOk: false, text: String(error) }));
    load.count += 1;
    const nowMs = performance.now();
    load.longestMs = Math.max(load.longestMs, nowMs - startMs);
    load.gapMs = Math.max(load.gapMs, nowMs - (load.acknowledgedMs ?? startMs));
    if (reply.isOk) load.acknowledgedMs = nowMs;
    else load.failures.push(reply.text);
  };
  const writes: Promise<void>[] = [];
  for (; !load.isOver; await sleep(INTERVAL_MS)) writes.push(write());
  await Promise.all(writes);
  session.close();
}

/** Adds the fourth member. Returns the seconds that this took, or null if the time was up first. */
async function join(group: Group, endMs: number): Promise<number | null> {
  await group.start(JOINER);
  const startMs = performance.now();
  while (performance.now() < endMs) {
    await group.call(FOUNDERS[0]!, "/add", JOINER);
    const { role } = await group.status(JOINER);
    if (role === "follower" || role === "leader") return (performance.now() - startMs) / 1_000;
  }
  return null;
}

function countsOf(statuses: readonly Status[], mark: string): number[] {
  return statuses.map(({ marks }) => marks[`raft.${mark}`] ?? 0);
}

async function awaitSnapshots(group: Group, count: number, endMs: number): Promise<void> {
  for (; performance.now() < endMs; await sleep(500)) {
    const statuses = await Promise.all(FOUNDERS.map((name) => group.status(name)));
    if (Math.min(...countsOf(statuses, "snapshot-taken")) >= count) return;
  }
}

function report(statuses: readonly Status[], termBefore: number, load: Load, joinSeconds: number | null): void {
  const total = (mark: string): number => countsOf(statuses, mark).reduce((sum, count) => sum + count);
  const each = (name: "pauseMs" | "peakMb"): number[] => statuses.map((status) => Math.round(status[name]));
  const handovers = total("snapshot-handover");
  const elections = Math.max(...statuses.map(({ term }) => term)) - termBefore - handovers;
  const snapshots = `${countsOf(statuses, "snapshot-taken").join(", ")} snapshots`;
  const stayed = `${total("snapshot-turn-as-leader")} as leader`;
  headline("elections other than handovers", String(elections), `${snapshots} (${stayed}); ${handovers} handovers`);
  const slowest = `of ${load.count}; the slowest took ${(load.longestMs / 1_000).toFixed(1)} s`;
  headline("failed commands", String(load.failures.length), [slowest, ...new Set(load.failures)].join("; "));
  headline("longest time without an acknowledgement", `${load.gapMs.toFixed(0)} ms`, "from any founder");
  const joined = joinSeconds === null ? "never" : `${joinSeconds.toFixed(1)} s`;
  headline("a fourth member votes after", joined, `snapshots sent: ${total("snapshot-sent")}`);
  headline("longest pause of a member", `${Math.max(...each("pauseMs"))} ms`, `${each("pauseMs").join(", ")} ms`);
  headline("peak resident memory of a member", `${Math.max(...each("peakMb"))} MB`, `${each("peakMb").join(", ")} MB`);
}

/** `built` is the folder of a built package. */
export async function benchRaftLarge(built: string): Promise<void> {
  const group = new Group(built, true);
  const load: Load = { isOver: false, count: 0, longestMs: 0, gapMs: 0, acknowledgedMs: null, failures: [] };
  try {
    await group.found();
    const leader = await group.leader();
    for (let i = 0; i < FILLS; i++) {
      const fill = [`f${i}`, RECORDS_PER_FILL, TEXT_BYTES];
      await until("the state is filled", async () => (await group.call(leader, "/submit", fill)).isOk);
    }
    const { term } = await group.status(leader);
    const endMs = performance.now() + LOAD_MS_MAX;
    const writers = FOUNDERS.map((name) => writeSteadily(group.portOf(name), load));
    await awaitSnapshots(group, 1, endMs);
    const joinSeconds = await join(group, endMs);
    await awaitSnapshots(group, SNAPSHOTS, endMs);
    load.isOver = true;
    await Promise.all(writers);
    report(await Promise.all([...FOUNDERS, JOINER].map((name) => group.status(name))), term, load, joinSeconds);
  } finally {
    load.isOver = true;
    await group.remove();
  }
}
