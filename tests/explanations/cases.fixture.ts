/** The failures that have golden explanations. Each has a shrunk input in inputs/, and its text in <name>.txt. */
import * as subjects from "./subjects.fixture.ts";

export type Case = {
  readonly subject: subjects.Subject;
  /** The steps that are the cause, in their order. The explanation must have them, however it is rewritten. */
  readonly cause: readonly (string | RegExp)[];
};

const { catalogued, faultyToy, lesson, maelstromExample } = subjects;

export const CASES: { readonly [name: string]: Case } = {
  "kv-retry-applied-twice": {
    subject: catalogued("PUB-09"),
    cause: [
      /applies entry \d+, .*request \d+ of session \d+.*takes effect$/,
      /applies entry \d+, .*request \d+ of session \d+.*takes effect <- violation/,
    ],
  },
  "raft-repeated-append": {
    subject: catalogued("RAFT-2"),
    cause: [/gets append .*appends entr/, /gets append of entr.*truncates entr.*<- violation/],
  },
  "raft-transfer-ignored": {
    subject: catalogued("RAFT-6"),
    cause: [
      /agrees to hand over to/,
      /gets timeout-now.*candidate in term 2/,
      /gets vote request \(term 2.*a transfer\) from n\d$/,
      /reaches a timeout.*term 3/,
    ],
  },
  "crdt-inserts-by-arrival": {
    subject: catalogued("PUB-25"),
    cause: [
      /makes .*: insert 0 between the start and the end/,
      /merges .*shows \[(0, 6, 7, 8|6, 7, 8, 0)\]/,
      /differs from n., which had the same updates: runs.*stamp 1.*stamp 1.*<- first wrong step/,
    ],
  },
  "crdt-set-remove-not-deferred": {
    subject: catalogued("RCRDT-4"),
    cause: [
      /n1 makes .*: add m0/,
      /makes .*: remove m0/,
      /merges .*\(add m0\).*shows \[m0/,
      /shows m0, though .*<- violation/,
    ],
  },
  "crdt-state-refused": {
    subject: subjects.onPatched("crdt-counters"),
    cause: [
      /n3 makes .*: transfer .* 9/,
      /n1 logs: refused an update: insufficient-rights/,
      "n1 gets from n3 the delta of n3#1/2: {granted",
      /still holds .*<- violation/,
    ],
  },
  "crdt-identifier-order": {
    subject: catalogued("RCRDT-7"),
    cause: [
      /n1 makes .*: insert 33 34 35 between/,
      "[24, 33, 34, 35, 25, 26]",
      /breaks the specification.*<- first wrong step/,
    ],
  },
  "crdt-tree-remove": {
    subject: catalogued("DECL-1"),
    cause: [/makes .*: move t2 under t0/, /n1 refuses \(unknown-member\) the call to remove t2.*<- first wrong step/],
  },
  "crdt-register-delta-omits-sibling": {
    subject: catalogued("CTX-1"),
    cause: [
      /set the register to v11.*had read no updates/,
      /n1 gets from n2 the delta .*live: \[v11\]/,
      /expected \[v11,v9\].*<- first wrong step/,
    ],
  },
  "crdt-snapshot-counts-too-much": {
    subject: catalogued("DUR-2"),
    cause: [/n2 writes .*snapshot-2/, "n2 merges n1#1/1", /n2 counts n1#1\/1 as synced, but .*<- first wrong step/],
  },
  "crdt-snapshot-empty": {
    subject: subjects.onPatched("crdt-counters"),
    cause: [/n1 writes .*snapshot-2/, /n1 has stored a whole state .*n1#1 is absent on disk, but 20/],
  },
  "crdt-object-not-resent": {
    subject: catalogued("ACK-1"),
    cause: [/n2 makes .*copies wanted: 2/, /n2 .*sends "objects"/, "n1 restarts", /n2 gets .* from n1.*<- violation/],
  },
  "crdt-encoding-undecodable": {
    subject: subjects.onPatched("crdt-lists"),
    cause: [
      "insert 39 40 between 34 and 35",
      /encoding is undecodable.*<- first wrong step/,
      /n1 logs: refused an update: .*right neighbour/,
    ],
  },
  "crdt-journal-not-loaded": {
    subject: subjects.onPatched("crdt-maps"),
    cause: [/n3 merges .*shows 5/, "n3 restarts", /n3 loads .*shows 2/, /shows 2, expected 5.*<- first wrong step/],
  },
  "membership-silent-eviction": {
    subject: catalogued("PUB-27"),
    cause: [
      "n1 adds neighbour n2",
      "n1 gets join from n3",
      /n1 sends join-success to n3 .*passive \[n2\]\)$/,
      /dropped n2 .*<- violation/,
    ],
  },
  "balancer-draining-backend": {
    subject: catalogued("L4LB-8"),
    cause: [/n2 runs task .*TASK_KILLING/, /n1 chooses n2\/n2:9004 .*weight 0.*<- violation/],
  },
  "lesson-stale-read": {
    subject: lesson("lesson-stale-read"),
    cause: ["n1 loses its copy message to n2", /n1 sends .*written/, /n2 sends .*"value":null.* to c1/],
  },
  "lesson-two-readers": {
    subject: lesson("lesson-stale-read"),
    cause: ["n1 loses its copy message to n2", "c2 invokes read", /n2 sends .*"value":null.* to c2/],
  },
  "rename-not-synced": {
    subject: subjects.journal,
    cause: [
      "renames /log.new to /log <- not synced",
      /writes .*v1.* to \/log$/,
      "syncs /log",
      /power-loss of n1.*<- fault/,
    ],
  },
  "kill-between-renames": {
    subject: subjects.snapshot,
    cause: [/writes .*v1.* to \/app\/data.new/, "renames /app/data to /app/data.old", /kill.*<- fault/],
  },
  "http2-write-ignored": {
    subject: subjects.forgetful,
    cause: [/c1 to n1: write/, /c1 to n1: read/],
  },
  "member-announced-once": {
    subject: subjects.greeter,
    cause: [/n2 .*member.*n2.* to n1/, /kill of n1.*<- fault/, /n2 sent these before the fault, and never after/],
  },
  "toy-counter-repeats": {
    subject: faultyToy("counter", "repeats requests"),
    cause: [/c1 .*sends .*add.*343/, /n1 .*343.* to c1 \(never arrives/, /c1 .*sends .*add.*343/, /n1 .*686/],
  },
  "toy-election-long-lease": {
    subject: faultyToy("election", "leads beyond its lease"),
    cause: [
      "n2 begins to hold",
      /partition of n2 .*<- fault/,
      /n1 .*true.* to n3/,
      "(never arrives: partition)",
      "n3 begins to hold",
    ],
  },
  "toy-queue-no-redelivery": {
    subject: faultyToy("queue", "does not deliver again"),
    cause: ['c1 starts "j27"', /kill of c1 .*<- fault/, /n1 .*null.* to c1/],
  },
  "toy-pub-sub-once": {
    subject: faultyToy("pub-sub", "subscribes once"),
    cause: [/kill of n1 .*<- fault/, "n1 restarts", /sent these before the fault, and never after: .*subscribe/],
  },
  "http-copy-times-out": {
    subject: subjects.primary,
    cause: [/n1 .*PUT \/copy\/k v2 \((arrives at|never arrives)/, "the copy failed", /c1 .*GET \/kv\/k -> 200 "v1"/],
  },
  "redis-watch-after-reconnect": {
    subject: subjects.tickets,
    cause: [
      /c2 .*GET ticket -> 13/,
      /kill of db .*<- fault/,
      "c2 connects to db:6379 again",
      /c1 .*MULTI; SET ticket 14; .*EXEC -> \[OK/,
      /c2 .*MULTI; SET ticket 14; .*EXEC -> \[OK/,
    ],
  },
  "redis-release-of-another": {
    subject: subjects.mutex,
    cause: [
      /c1 .*SET mutex .*-> OK/,
      /c1 .*DEL mutex.*arrives at 1400/,
      /c2 .*SET mutex .*-> OK/,
      /c1 .*SET mutex .*-> OK/,
    ],
  },
  "redis-stale-cache": {
    subject: subjects.cache,
    cause: [/c1 .*GET b -> nil.*arrives at 1200/, /c2 .*SET b v2/, "[message, changed, b]"],
  },
  "redis-unhandled-rejection": {
    subject: subjects.sweeper,
    cause: [
      /calls created: .*sweep.*sweeper.cjs:7/,
      /c2 .*SCRIPT LOAD/,
      /kill of db .*<- fault/,
      /c2 .*EVALSHA .*NOSCRIPT/,
    ],
  },
  "websocket-edit-not-resent": {
    subject: subjects.relay,
    cause: ['c1 adds "e17"', /c1 sends .*put.*e17.*\(never arrives/, "c1 loses its connection", /c1 connects .* again/],
  },
  "maelstrom-gossip-once": {
    subject: maelstromExample("broadcast", "broadcast.mjs", "once"),
    cause: [/n0 .*gossip.* to n1 \(never arrives/, /n1 .*read_ok.*\[\]/],
  },
  "maelstrom-stale-counter": {
    subject: maelstromExample("g-counter", "counter.mjs", "stale"),
    cause: ["cas_ok", /n0 .*read.* to seq-kv/, /seq-kv .*key does not exist.* to n0/],
  },
};
