// Tests the KV store as you would test your own: with a ready workload, and invariants on the state that `kvServer`
// exposes. The server itself calls `agree` for each command that it applies.
import { createKvAdmin, createKvClient, kvServer } from "seedbed/kv";
import { keyValue } from "seedbed/workloads";

const members = ["n1", "n2", "n3"];
// With these small limits, even a short run takes snapshots, and sends them and its entries in several messages.
const limits = { snapshotThresholdEntries: 12, snapshotKeepEntries: 3, chunkBytes: 64, batchEntriesMax: 2 };
const timers = { electionTimeoutUsMin: 150_000, electionTimeoutUsMax: 300_000 };
const raft = { transport: "datagrams", segmentBytes: 2048, ...limits, ...timers };
const store = { members, raftPort: 7000, clientPort: 7001, timeoutUs: 1_500_000, attemptTimeoutUs: 300_000, raft };

function participant(host) {
  const client = createKvClient(host, store);
  const admin = createKvAdmin(host, { ...store, timeoutUs: 200_000 });
  async function invoke(operation, resultOf) {
    const outcome = await client.invoke(operation);
    if (outcome.type === "info") throw new Error(outcome.error);
    return outcome.type === "fail" ? "refused" : resultOf(outcome);
  }
  return {
    read: (key) => invoke({ f: "get", key }, ({ value }) => value),
    write: (key, value) => invoke({ f: "put", key, value }, () => {}),
    cas: (key, from, to) => invoke({ f: "cas", key, value: [from, to] }, ({ result }) => result),
    // Without a further write, which could repair them, the running servers must catch up and serve reads.
    async atRest() {
      const running = (await Promise.all(members.map((name) => admin.health(name)))).filter(Boolean);
      if (running.some(({ applied }) => applied !== running[0].applied)) return "a server lags behind";
      return (await client.invoke({ f: "get", key: "k0" })).type !== "ok" && "reads fail";
    },
    actions: { transferLeadership: () => admin.transferLeadership(host.random.pick(members)) },
  };
}

const servers = (states) => members.map((name) => states[name]);
const isQuorum = (some) => 2 * some.length > members.length;
const lastIndex = ({ base, log }) => base + log.length;
const termAt = ({ base, log }, index) => log[index - base - 1];
/** True if `server` has the last entry that `other` has committed. A snapshot has only committed entries. */
const hasCommitOf = (server, other) =>
  other.commit <= server.base ||
  (other.commit <= lastIndex(server) &&
    (other.commit <= other.base || termAt(server, other.commit) === termAt(other, other.commit)));

const invariants = {
  "committed-on-quorum": ({ states }) =>
    servers(states).every((one) =>
      isQuorum(servers(states).filter((other) => other.durable.index >= one.commit && hasCommitOf(other, one))),
    ),

  // No server that lacks a committed entry has a log with which it could win an election.
  "electable-has-committed": ({ states }) => {
    const lastTerm = ({ log }) => log.at(-1) ?? Number.POSITIVE_INFINITY;
    const outranks = (one, other) => (lastTerm(one) - lastTerm(other) || lastIndex(one) - lastIndex(other)) >= 0;
    return servers(states)
      .filter((one) => one.log.length > 0 && isQuorum(servers(states).filter((other) => outranks(one, other))))
      .every((one) => servers(states).every((other) => hasCommitOf(one, other)));
  },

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
  durable: ["n1", "n2", "n3"],
  survivesMinorityDown: true,
  invariants,
});
