import { expect, test } from "vitest";
import { Fleet } from "./fleet.ts";
import { ReseedMonitor } from "./reseed-monitor.ts";
import { StepsMonitor } from "./steps-monitor.ts";

const peerUrlOf = ({ number }) => `url-${number}`;
const RULES = { size: 3, revisionBump: 100, reseedTimeoutUs: 10, replaceTimeoutUs: 10, fenceTimeoutUs: 10, peerUrlOf };

const task = (number, generation = 1) => ({ number, agent: `a${number}`, session: 1, generation });
const started = (of, kind = "join") => ["supervisor.started", { task: of, start: { kind } }];
const ends = (number) => ["nested.life", { label: `member-${number}`, isAlive: false }];
const answer = (record) => ["supervisor.answer", record];
const command = (record) => ["supervisor.command", record];
const stopped = (number) => [
  command({ call: "stop", task: task(number) }),
  answer({ call: "stop", task: task(number) }),
];
const applied = (number, index, revision) => [
  "nested/etcd.applied",
  { label: `member-${number}`, data: { index, revision } },
];

/** A member of the voters 1 to 3, whose log has this length and is committed. Member 1 leads. */
function log(node, length) {
  const change = { kind: "boot", baseIndex: 0, baseTerm: 0, entries: Array.from({ length }, () => ({ term: 1 })) };
  const state = { node, term: 1, commit: length, durableIndex: length, change, configuration: { voters: [1, 2, 3] } };
  return [
    "nested/raft.state",
    { label: `member-${node}`, data: { ...state, role: node === 1 ? "leader" : "follower" } },
  ];
}

/** A round in which these members are well, and the quorum lists those. */
function round(nowUs, well = [], listed = null, ended = []) {
  const reports = [1, 2, 3, 4, 5].map((n) => ({ agent: `a${n}`, session: ended.includes(n) ? 2 : 1, ended: [] }));
  const members = listed?.map((number) => ({ id: `${number}`, peerUrl: `url-${number}`, isLearner: false }));
  return [
    ["supervisor.round", { nowUs, view: null }],
    answer({ call: "survey", reports }),
    ...well.map((number) => answer({ call: "status", task: task(number), hasLeader: true })),
    ...(members ? [answer({ call: "members", members })] : []),
  ];
}

/** The roles of tasks 1, 2, …; "†" marks an end. */
function decided(roles, more = {}) {
  const tasks = roles
    .split(" ")
    .map((role, i) => ({ ...task(i + 1), role: role.replace("†", ""), hasEnded: role.endsWith("†") }));
  return ["supervisor.decided", { generation: 1, isFencing: false, tasks, ...more }];
}

/** What the monitors say of these records, which follow a complete cluster in which member 3 lags. */
function judge(records) {
  const fleet = new Fleet();
  const monitors = [fleet, new ReseedMonitor(fleet, RULES), new StepsMonitor(fleet, RULES)];
  const feed = (all) => {
    for (const [kind, record] of all)
      for (const { listens } of monitors) listens[kind]?.(record, { timeUs: 0, host: "n1", incarnation: 1 });
  };
  feed([...round(0), decided("voter voter voter"), started(task(1), "found"), started(task(2)), started(task(3))]);
  feed([
    log(1, 1),
    applied(1, 1, 1),
    log(1, 2),
    log(2, 2),
    log(3, 1),
    applied(1, 2, 2),
    ...round(1, [1, 2, 3], [1, 2, 3]),
  ]);
  for (const { violations } of monitors) violations.length = 0;
  feed(records);
  return monitors.flatMap(({ violations }) => violations.map(({ message }) => message)).join("\n");
}

const SEED = { ...task(4, 2), agent: "a3" };
const lost = (nowUs) => [
  ends(1),
  ends(2),
  ...round(nowUs, [], null, [1, 2]),
  decided("voter† voter† voter", { isFencing: true }),
];
function seeded(revision, bump = RULES.revisionBump, isLossless = false) {
  const [, state] = decided("retired† retired† retired†");
  const tasks = [...state.tasks, { ...SEED, role: "voter", source: 3, isLossless, hasEnded: false }];
  const fenced = [ends(3), ...stopped(3), decided("voter† voter† voter†", { isFencing: true })];
  return [
    ...fenced,
    ["supervisor.decided", { ...state, generation: 2, tasks }],
    started(SEED, "reseed"),
    applied(4, 1, revision + bump),
  ];
}
const unanswered = [1, 2].map((number) => command({ call: "stop", task: task(number) }));
const deadThird = [ends(3), ...round(2, [1, 2], [1, 2, 3], [3]), decided("voter voter voter†")];

test.each([
  ["a reseed that keeps all", [...lost(20), ...stopped(1), ...stopped(2), ...seeded(2)]],
  ["a reseed that keeps what silent agents had", [...lost(20), ...unanswered, ...round(30), ...seeded(2)]],
  [
    "the removal of a dead member",
    [...deadThird, decided("voter voter leaving†"), command({ call: "remove", id: "3" })],
  ],
  ["giving up a silent member", [...round(20, [1, 2], [1, 2, 3]), decided("voter voter leaving")]],
])("accepts %s", (_what, records) => expect(judge(records)).toBe(""));

test.each([
  ["founds a second cluster", [started(task(4), "found")]],
  ["starts a second time", [ends(2), started(task(2))]],
  ["both run on a1", [started({ ...task(4), agent: "a1" })]],
  ["runs after its end was confirmed", [answer({ call: "stop", task: task(1) })]],
  ["starts after its end was confirmed", [...stopped(4), started(task(4))]],
  ["starts while a quorum of cluster 1 runs", [started(task(4, 2), "reseed")]],
  ["commits a new entry", [ends(2), ends(3), started(task(4, 2), "reseed"), log(1, 3)]],
  [
    "a reseed begins while tasks 1, 2, 3 are a quorum",
    [...round(20), decided("voter voter voter", { isFencing: true })],
  ],
  ["a reseed begins after only 4 µs", lost(5)],
  ["a voter of a cluster whose quorum is alive", [command({ call: "destroy", task: task(2) })]],
  ["without a bump, but 2 was applied", [...lost(20), ...stopped(1), ...stopped(2), ...seeded(1, 0, true)]],
  ["the reseed must add 100", [...lost(20), ...stopped(1), ...stopped(2), ...seeded(2, 0)]],
  ["task 1 had revision 2", [...lost(20), ...stopped(1), ...seeded(1)]],
  ["task 1 had revision 2 on an intact disk", [...lost(20), ...unanswered, ...round(30), ...seeded(1)]],
  ["without waiting for task 1", [...lost(20), ...seeded(2)]],
  ["without a health check", [...round(2), command({ call: "remove", id: "3" })]],
  ["without having stored that", [command({ call: "remove", id: "3" })]],
  ["before it has removed a dead member", [...deadThird, command({ call: "add", task: task(4) })]],
  ["without its agent's word", [decided("voter voter voter†")]],
  ["is given up 1 µs after it was well", [...round(2, [1, 2], [1, 2, 3]), decided("voter voter leaving")]],
  ["the quorum may need it", [...round(20, [1], [1, 2, 3]), decided("voter voter leaving")]],
  ["counts as removed, but is listed", [decided("voter voter retired")]],
  ["although the cluster is unhealthy or complete", [decided("voter voter voter learner")]],
])("rejects: %s", (message, records) => expect(judge(records)).toContain(message));
