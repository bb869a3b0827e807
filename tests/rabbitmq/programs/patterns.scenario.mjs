import { deepStrictEqual } from "node:assert";
import { scenario, validVerdict } from "seedbed";
import { guestClient, rabbitmq } from "seedbed/guests";

const EXPECTED = {
  workQueue: { slow: ["a"], fast: ["b", "c", "d"] },
  publishAndSubscribe: [
    ["a", "b"],
    ["a", "b"],
  ],
  routing: [["error"], ["info", "error"]],
  topics: [["a.orange.b"], ["lazy.pink.rabbit"]],
  rpc: ["9", "16"],
  confirms: [50, "failed"],
};

const check = ({ history }) => {
  const results = history.flatMap(({ type, f, result }) => (type === "ok" ? [[f, result]] : []));
  deepStrictEqual(JSON.parse(JSON.stringify(results)), Object.entries(EXPECTED));
  return validVerdict("patterns", history.length);
};

const patterns = (name) =>
  scenario({
    name,
    title: "the patterns of the tutorials",
    nodeNames: ["rabbit"],
    node: () => rabbitmq(),
    client: guestClient("./patterns.cjs", { env: { CLIENT: name } }),
    operations: () => Object.keys(EXPECTED).map((f) => ({ process: 0, afterUs: 1_000, f, value: null })),
    settings: { chaosUs: { kind: "choice", of: [20_000_000], about: "long enough for all patterns" } },
    faults: { kinds: [] },
    checks: [{ name: "patterns", check }],
  });

export const amqplib = patterns("with-amqplib");
export const client = patterns("with-rabbitmq-client");
