/** Defines the command `seedbed maelstrom` and its flags. */
import { type Command, command } from "../../runtime/command/definition.ts";
import { enabled, list, text, toggle, zeroOrMore } from "../../runtime/command/flags.ts";
import { BASE, OUTPUT, PLAN, RESULTS_FOLDER, WORKERS } from "./flags.ts";

const NODE = list("the name of one node");

const test = command({
  name: "test",
  summary: "run one of Maelstrom's workloads against a node in JavaScript or Go",
  positionals: { words: zeroOrMore("the node's arguments; those with a dash go after --") },
  flags: {
    workload: text(
      "echo, unique-ids, broadcast, g-set, g-counter, pn-counter, kafka, lin-kv (default), txn-list-append, txn-rw-register",
      "w",
    ),
    bin: text("a JavaScript or TypeScript file, a Go package's folder, or a module for GOOS=js"),
    "node-count": text("this many nodes, named n0, n1, …"),
    nodes: text("the names of the nodes, with commas (default n1 to n5)"),
    node: { ...NODE, options: { ...NODE.options, alias: "n" } },
    concurrency: text("number of clients; 2n is two for each node (default 1n)"),
    rate: text("operations per second (default 5)"),
    "time-limit": text("the length of a test, in simulated seconds (default 60)"),
    latency: text("mean latency between nodes, in milliseconds (default 0)"),
    "latency-dist": text("constant (default), uniform or exponential"),
    nemesis: text("faults, with commas: partition; also kill, pause, loss and others"),
    "nemesis-interval": text("mean length of a fault, and of the time between two, in seconds (default 10)"),
    availability: text("the share of operations that must succeed: 0 to 1, or total"),
    topology: text("for broadcast: grid (default), line, total, tree, tree2, tree3, tree4"),
    "consistency-models": text("for transactions, with commas (default strict-serializable)"),
    "key-count": text("keys in use at a time (default 10)"),
    "max-txn-length": text("most steps in a transaction (default 4)"),
    "max-writes-per-key": text("writes after which a key is replaced (default 16)"),
    "max-messages": text("a run with more is unknown (default 200,000 and 500 for each operation)"),
    "log-stderr": toggle("print what the nodes of one run write to stderr"),
    "log-net-send": toggle("print the messages of one run as they are sent"),
    "log-net-recv": toggle("print the messages of one run as they are received"),
    "test-count": text("run this many seeds, and stop at the first failure (default 1)"),
    seed: list("run exactly this seed"),
    seeds: text("N: this many seeds; A..B: exactly these seeds"),
    base: BASE,
    plan: PLAN,
    workers: WORKERS,
    "run-timeout": text("kill a run that makes no progress for this long (default 30s)"),
    shrink: enabled("shrink one short failure of each kind (--no-shrink: do not)"),
    "shrink-budget": text("real time for all shrinking (default: up to 30 s of processor time)"),
    "verify-determinism": toggle("execute every run twice, in different processes, and compare"),
    reporter: text("output formats: progress (default), dot, json, junit, github, html"),
    out: RESULTS_FOLDER,
    ...OUTPUT,
  },
  run: async (args) => (await import("../commands/maelstrom.ts")).maelstromCommand(args),
});

export const MAELSTROM: Command = {
  name: "maelstrom",
  summary: "test nodes that speak the protocol of Jepsen's Maelstrom",
  subcommands: [test],
};
