/** Each library refuses a misspelt option before it does anything else, and suggests the right name. */
import { expect, test } from "vitest";
import { checkHistory } from "../checkers/index.ts";
import { checkEveryCrash, execute, remembers, rpc, run } from "../index.ts";
import { openHost } from "../runtime/real/index.ts";
import { EtcdClient, etcdMember, productionSettings } from "../systems/etcd/index.ts";
import { kvServer } from "../systems/kv/index.ts";
import { membershipOptions, onSinglePort, startMembership } from "../systems/membership/index.ts";
import { createManager } from "../systems/mysql/index.ts";
import { collectionServices, openRouter } from "../systems/ranges/index.ts";
import { connect } from "../systems/ranges/node/index.ts";
import { limitsOf, raftOptionsOf } from "../systems/ranges/options.ts";
import { serveSql, sqlEngine } from "../systems/sql/index.ts";
import { etcdAgent, startScheduler } from "../systems/supervisor/index.ts";
import { transactionClient, transactionService } from "../systems/transactions/index.ts";
import { checkSpecification } from "../tla/index.ts";

/** Stands for the host and the other arguments, which a call must not get as far as using. */
const _ = {};
const member = membershipOptions({ contacts: ["n1"] });

test.each([
  ["clusterKey", () => openHost({ clusterkey: "" })],
  ["timeoutUs", () => rpc(1, [], { timeoutMs: 1 })],
  ["heartbeatUs", () => kvServer({ raft: { heartbeatMs: 1 } })],
  ["contacts", () => membershipOptions({ contact: [] })],
  [
    "roundUs",
    () => startMembership(_, { ...member, detector: { kind: "ping", ping: { ...member.detector.ping, round: 1 } } }),
  ],
  ["cluster", () => onSinglePort(_, { clusterName: "a" })],
  ["sessionTtl", () => new EtcdClient(_, { settings: { sessionTTL: 1 } })],
  ["clientURLs", () => etcdMember({ clientUrls: [] })],
  ["quotaBytes", () => productionSettings({ quota: 1 })],
  ["offsetUsMax", () => openRouter(_, { offsetMsMax: 1 })],
  ["replicas", () => limitsOf({ limits: { replica: 1 } })],
  ["hasPreVote", () => raftOptionsOf({ raft: { preVote: true } })],
  ["keepUs", () => collectionServices({ keepMs: 1 })],
  ["clusterKey", () => connect("127.0.0.1:1", { key: "" })],
  ["encoding", () => transactionClient(_, _, { encodings: "utf8" })],
  ["retentionUs", () => transactionService({ retention: 1 })],
  ["authenticator", () => serveSql(_, _, { authenticate: _ })],
  ["connectionsMax", () => sqlEngine(_, _, { limits: { connections: 1 } })],
  ["size", () => startScheduler(_, { sise: 3 })],
  ["manager", () => etcdAgent({ manger: "m" })],
  ["publish", () => createManager(_, { publisher: _ })],
  ["settings", () => run(_, { setting: {} })],
  ["isTracing", () => execute(_, { seed: "1" }, { tracing: true })],
  ["hasPowerLoss", () => checkEveryCrash(_, { powerLoss: true })],
  ["keeps", () => remembers({ keep: 1 })],
  ["stepsMax", () => checkHistory(_, { budget: { steps: 1 } })],
  ["distinctMax", () => checkSpecification({ budget: { distinct: 1 } })],
])("a misspelling of %s is refused (%#)", async (name, call) => {
  await expect((async () => await call())()).rejects.toThrow(`Did you mean "${name}"? Rename or remove it.`);
});
