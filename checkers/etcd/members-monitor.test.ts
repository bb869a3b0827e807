import { expect, test } from "vitest";
import { EtcdMembersMonitor } from "./members-monitor.ts";

test("a new list of members may be sent only after its commit, and the first one always", () => {
  const { listens, violations } = new EtcdMembersMonitor();
  const [before, after] = [[], [2]].map((learners) => ({ configuration: { voters: [1], outgoing: [], learners } }));
  const answer = (...members) => listens["etcd.answered"]({ response: { members } }, { host: "n1" });
  listens["raft.state"]({ commit: 0, ...before });
  listens["raft.state"]({ commit: 4, change: { kind: "suffix", from: 5, entries: [after, before] } });
  answer({ ID: "1" });
  answer({ ID: "1" }, { ID: "2", isLearner: true });
  listens["raft.state"]({ commit: 5 });
  answer({ ID: "1" }, { ID: "2", isLearner: true });
  expect(violations.map(({ message }) => message)).toEqual([
    "n1 listed the members 1, 2 (learner) of entry 5, but the commit index is 4.",
  ]);
});
