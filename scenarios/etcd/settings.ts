/** The settings of the scenarios of the etcd store: those of a Raft group, and its own. */
import type { ScenarioContext } from "../../run/scenario.ts";
import { RAFT_SETTINGS } from "../raft/settings.ts";

const OWN_SETTINGS = {
  compactions: {
    kind: "choice",
    of: ["none", "far", "near"],
    about: "how close to the newest revision clients compact: near enough that slow watchers are overtaken, or not",
  },
  checkpointEveryUs: {
    kind: "choice",
    of: [0, 200_000],
    about: "how often the log is told what leases have left; 0: never, a new leader gives them their whole time again",
  },
  eventsPerTurn: {
    kind: "choice",
    of: [1_000, 4],
    about: "events that a watcher who is behind is sent at once: all, or so few that he stays behind for a while",
  },
  responseBytesMax: {
    kind: "choice",
    of: [1_572_864, 60],
    about:
      "of an answer to a watch; so few that a revision of several changes comes in parts, where a client allows it",
  },
  progressEveryUs: {
    kind: "choice",
    of: [600_000_000, 70_000],
    about: "how often watches that want it hear how far they are",
  },
  requestBytesMax: {
    kind: "choice",
    of: [1_572_864, 1_572_864, 2_000],
    about: "length of a request; a longer one is refused",
  },
  pendingMax: {
    kind: "choice",
    of: [1_000, 1_000, 1_000, 2],
    about: "commands that may wait at the leader; it refuses more, and clients try again",
  },
  hasForwarding: { kind: "boolean", about: "followers hand changes to the leader, instead of sending clients there" },
  hasRepair: {
    kind: "boolean",
    truePerMillion: 800_000,
    about: "a member whose log or snapshot is damaged fetches what is lost from the others",
  },
  uncommittedBytesMax: {
    kind: "choice",
    of: [1_073_741_824, 1_073_741_824, 150],
    about: "bytes of commands that a leader may hold uncommitted; it refuses more",
  },
  engineUsMax: {
    kind: "choice",
    of: [0, 0, 0, 0, 20, 400],
    about: "the engine takes up to this long for each call; 0: it answers at once",
  },
  sessionTtl: {
    kind: "choice",
    of: [0, 0, 0, 1, 60],
    about: "seconds that a session lives, in which a client repeats changes whose answer is lost; 0: no sessions",
  },
  hashCheckEveryUs: {
    kind: "choice",
    of: [0, 400_000],
    about: "how often members compare their keys with the leader's; 0: never",
  },
  quotaBytes: { kind: "choice", of: [2_147_483_648], about: "of the store; beyond it the alarm NOSPACE is raised" },
  windowBytes: {
    kind: "choice",
    of: [65_536],
    about:
      "buffers of a connection, which hold eight segments; with small ones answers are cut, and members wait for room",
  },
  hasCoverage: {
    kind: "boolean",
    truePerMillion: 0,
    about: "every method, option and refusal is a `sometimes`; off, as that adds 20 kB to the result of each run",
  },
  hasLeases: { kind: "boolean", about: "some keys have a lease, which clients keep alive or forget" },
} as const;

export const ETCD_SETTINGS: typeof RAFT_SETTINGS & typeof OWN_SETTINGS = { ...RAFT_SETTINGS, ...OWN_SETTINGS };

export type EtcdContext = ScenarioContext<typeof ETCD_SETTINGS>;
