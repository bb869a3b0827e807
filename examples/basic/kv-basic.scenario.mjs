// Tests the KV store as you would test your own: with a ready workload, and invariants on the state that `kvServer`
// exposes. The server itself calls `agree` for each command that it applies.
import { createKvAdmin, createKvClient, kvServer } from "seedbed/kv";
import { keyValue } from "seedbed/workloads";

const members = ["n1", "n2", "n3"];
// With these small limits, even a short run takes snapshots, and sends them and its entries in several messages.
const limits = { snapshotThresholdEntries: 12, snapshotKeepEntries: 3, chunkBytes: 64, batchEntriesMax: 2 };
const timers = { electionTimeoutUsMin: 150_000, electionTimeoutUsMax: 300_000 };
// Commit notices are optional, and would hide a follower that cannot learn of a commit in any other way.
const raft = { transport: "datagrams", hasCommitNotices: false, segmentBytes: 2048, ...limits, ...timers };
const store = { members, raftPort: 7000, clientPort: 7001, timeoutUs: 1_500_000, attemptTimeoutUs: 300_000, raft };

function participant(host) {
  const client = createKvClient(host, store);
  const admin = createKvAdmin(host, { ...store, timeoutUs: 200_000 });
  async function invoke(operation, resultOf) {
    const outcome = await client.invoke(operation);
    if (outcome.type === "info") throw new Error(outcome.error);
    return outcome.type === "fail" ? "refused" : resultOf(outcome);
  }
  let hasTransferred = host.name !== "c1";
  return {
    read: (key) => invoke({ f: "get", key }, ({ value }) => value),
    write: (key, value) => invoke({ f: "put", key, value }, () => {}),
    cas: (key, from, to) => invoke({ f: "cas", key, value: [from, to] }, ({ result }) => result),
    // Without a further write, which could repair them, the running servers must catch up and serve reads. The client
    // c1 then transfers the leadership, and the target must lead the very next term.
    async atRest() {
      const running = (await Promise.all(members.map((name) => admin.status(name)))).filter(Boolean);
      if (running.some(({ applied }) => applied !== running[0].applied)) return "a server lags behind";
      if ((await client.invoke({ f: "get", key: "k0" })).type !== "ok") return "reads fail";
      if (hasTransferred) return;
      const target = host.random.pick(members);
      if (await admin.transferLeadership(target)) await host.timers.sleep(timers.electionTimeoutUsMax);
      const status = await admin.status(target);
      hasTransferred = status?.role === "leader" && status.term === running[0].term + 1;
      return !hasTransferred && "a transfer of leadership fails";
    },
    actions: { transferLeadership: () => admin.transferLeadership(host.random.pick(members)) },
  };
}

const servers = (states) => members.map((name) => states[name]);
const isQuorum = (some) => 2 * some.length > members.length;
const lastIndex = ({ base, log }) => base + log.length - 1;
const termAt = ({ base, log }, index) => log[index - base];
/** True if `server` has the entry that `other` has at `index`. A snapshot has only committed entries. */
const shares = (server, other, index) => index < server.base || termAt(server, index) === termAt(other, index);
const outranks = (one, other) => (one.log.at(-1) - other.log.at(-1) || lastIndex(one) - lastIndex(other)) >= 0;

const invariants = {
  "committed-on-quorum": ({ states }) =>
    servers(states).every((one) =>
      isQuorum(servers(states).filter((other) => other.durable.index >= one.commit && shares(other, one, one.commit))),
    ),
  "snapshots-agree": ({ states }) =>
    servers(states).every((one) =>
      servers(states).every((other) => other.commit < one.base || shares(other, one, one.base)),
    ),

  // No server that lacks a committed entry has a log with which it could win an election.
  "electable-has-committed": ({ states }) =>
    servers(states)
      .filter((one) => isQuorum(servers(states).filter((other) => outranks(one, other))))
      .every((one) => servers(states).every((other) => shares(one, other, other.commit))),

  "terms-and-votes-stay": ({ states, previous }) =>
    members.every((name) => {
      const [now, before] = [states[name].durable, previous[name].durable];
      return now.term > before.term || (now.term === before.term && [0, now.vote].includes(before.vote));
    }),

  // Only a later leader may replace an entry. A crash may lose those that are not durable.
  "entries-stay": ({ states, previous }) =>
    members.every((name) => {
      const [now, before] = [states[name], previous[name]];
      const index = now.boot === before.boot ? lastIndex(before) : before.durable.index;
      return termAt(before, index) !== now.term || lastIndex(now) >= index;
    }),

  // A term has at most one leader, because a quorum has stored its vote for that leader, or has moved on since.
  "leader-has-votes": ({ states }) =>
    servers(states).every(({ isLeader, id, term }) => {
      const hasVoted = ({ durable }) => durable.term > term || (durable.term === term && durable.vote === id);
      return !isLeader || isQuorum(servers(states).filter(hasVoted));
    }),
};

export const kvBasic = keyValue({
  name: "kv-basic",
  server: kvServer(store),
  servers: members.length,
  participant,
  hasCas: true,
  durable: members,
  survivesMinorityDown: true,
  withinUs: 30_000_000,
  invariants,
});
