/** Bugs outside the catalogue for timing `shrink` and `explain`. Each is one replacement in a source file. */
export type Planted = {
  readonly name: string;
  readonly scenario: string;
  /** A seed that fails in version 0.2.0. */
  readonly seed: string;
  readonly file: string;
  readonly from: string;
  readonly to: string;
};

export const PLANTED: readonly Planted[] = [
  {
    name: "early-suspicion",
    scenario: "membership",
    seed: "3",
    file: "systems/membership/detector/swim-core.ts",
    from: "if (probe.isDirect) this.#askHelpers(watched.peer, probe, nowUs);\n    else {",
    to: "if (probe.isDirect) this.#askHelpers(watched.peer, probe, nowUs);\n    {",
  },
  {
    name: "kept-configuration",
    scenario: "kv-membership",
    seed: "1",
    file: "systems/raft/configuration-log.ts",
    from: "this.#known = [{ index, configuration }];\n  }\n}",
    to: "this.#known = [{ index, configuration: this.#known.length > 1 ? this.current : configuration }];\n  }\n}",
  },
  {
    name: "kept-durable-index",
    scenario: "kv",
    seed: "39",
    file: "systems/raft/core.ts",
    from: "    this.#durableIndex = Math.min(this.#durableIndex, index - 1);\n",
    to: "",
  },
  {
    name: "partial-remove",
    scenario: "crdt-maps",
    seed: "3",
    file: "systems/crdt/types/or-map.ts",
    from: "  nested.reset(entry.value, clock);\n",
    to: "  if (entry.updates.isEmpty) nested.reset(entry.value, clock);\n",
  },
  {
    name: "endless-probe",
    scenario: "balancer",
    seed: "10",
    file: "systems/balancer/breaker.ts",
    from: "{ failures: breaker.failures, lastUs: nowUs }",
    to: "{ failures: breaker.failures, lastUs: nowUs + 3_600_000_000 }",
  },
  // docs/reference/benchmarks.md has the times of these five.
  {
    name: "merged-snapshot",
    scenario: "kv",
    seed: "3",
    file: "systems/kv/store.ts",
    from: "    this.#values.clear();\n    const count",
    to: "    const count",
  },
  {
    name: "unsaved-vote",
    scenario: "kv",
    seed: "6",
    file: "systems/raft/core.ts",
    from: "      if (this.#vote !== message.from) this.#outbox.changed();\n",
    to: "",
  },
  {
    name: "wide-delta",
    scenario: "crdt-sets",
    seed: "1",
    file: "systems/crdt/replication/delta-log.ts",
    from: "const from = progress.sent + 1;",
    to: "const from = progress.acked + 1;",
  },
  {
    name: "moving-deadline",
    scenario: "membership",
    seed: "1",
    file: "systems/membership/detector/ping-core.ts",
    from: "      watched.sinceUs = nowUs;\n",
    to: "      watched.sinceUs = nowUs;\n    }\n    {\n",
  },
  {
    name: "failed-poll",
    scenario: "balancer",
    seed: "1",
    file: "systems/balancer/publisher.ts",
    from: 'poll-failed");\n      return false;',
    to: 'poll-failed");\n      wanted = [];',
  },
];
