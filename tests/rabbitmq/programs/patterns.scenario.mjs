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
  deepStrictEqual(JSON.parse(JSON.stringify(history[0].result ?? history[0])), EXPECTED);
  return validVerdict("patterns", history.length);
};

const patterns = (name) =>
  scenario({
    name,
    title: "the patterns of the tutorials",
    nodeNames: ["rabbit"],
    node: () => rabbitmq(),
    client: guestClient("./patterns.cjs", { env: { CLIENT: name } }),
    operations: () => [{ process: 0, afterUs: 1_000_000, f: "all", value: null }],
    faults: { kinds: [] },
    checks: [{ name: "patterns", check }],
  });

export const amqplib = patterns("with-amqplib");
export const client = patterns("with-rabbitmq-client");
