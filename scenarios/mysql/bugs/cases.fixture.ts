/** The witness of each bug of the MySQL manager: orders or faults under steady writes. db1 is the first primary. */
import { type Case, load, type Witness } from "../../witness.fixture.ts";

const SETTINGS = {
  clients: 4,
  chaosUs: 2_000_000,
  latencyUs: 1_000,
  isSteady: true,
  hasFaults: true,
  hasBackup: false,
  lagUsMax: 0,
  stallAtUs: 1_000_000,
  stallUs: 0,
  chunkRows: 100,
};

type Script = { readonly orders?: readonly string[]; readonly faults?: readonly object[]; readonly settings?: object };

function witnessOf({ orders = [], faults = [], settings = {} }: Script): Witness {
  return async (root) => {
    const { execute } = await load<typeof import("../../../run/execute.ts")>(root, "run/execute.ts");
    const { mysql } = await load<typeof import("../mysql.ts")>(root, "scenarios/mysql/mysql.ts");
    const writes = Array.from({ length: 750 }, (_, i) => {
      return { process: 1 + (i % 3), afterUs: 1_000, f: "put", key: `${i % 16}`, value: `${i}` };
    });
    const asked = orders.map((f, i) => ({ process: 0, afterUs: i === 0 ? 400_000 : 1_000, f, value: ["m1", 0] }));
    const [plan, workload] = [{ format: 1, faults }, [...asked, ...writes]];
    const input = { seed: "witness", settings: { ...SETTINGS, ...settings }, plan, workload };
    const { result } = await execute(mysql, input);
    const violated = result.properties.filter(({ verdict }) => verdict === "invalid").map(({ name }) => name);
    return { violated, told: `the run is ${result.verdict}` };
  };
}

const CRASH = { kind: "kill", hosts: ["db1"], atUs: 1_100_000, forUs: 1_400_000 };
const ONE_MANAGER = { kind: "kill", hosts: ["m2"], atUs: 900_000, forUs: 2_000_000 };
const SPLIT = ["split", "split", "split"];

function cut(...links: string[]): object {
  return { kind: "partition", shape: "link", links, atUs: 1_000_000, forUs: 200_000 };
}

export const CASES: { readonly [id: string]: Case } = {
  "PUB-41": { witness: witnessOf({ faults: [CRASH], settings: { stallUs: 1_000_000 } }), breaks: ["mysql.durable"] },
  "PUB-42": {
    witness: witnessOf({ faults: [ONE_MANAGER, cut("db1>db2", "db1>db3"), CRASH] }),
    breaks: ["mysql.replicas"],
  },
  // The manager's calls are slow, and the successor receives nothing once the primary is told to stop writes.
  "PUB-43": {
    witness: witnessOf({
      orders: ["promote"],
      faults: [
        {
          kind: "delay",
          hosts: ["m1"],
          direction: "out",
          shape: "constant",
          meanUs: 20_000,
          atUs: 600_000,
          forUs: 900_000,
        },
        {
          ...{ kind: "partition", shape: "link", links: ["db1>db2"], forUs: 200_000 },
          when: { on: "message", name: "close", afterUs: 620_000, count: 1 },
        },
      ],
    }),
    breaks: ["mysql.replicas"],
  },
  "PUB-44": { witness: witnessOf({ orders: SPLIT, settings: { lagUsMax: 80_000 } }), breaks: ["mysql.durable"] },
  "MYSQL-1": { witness: witnessOf({ orders: SPLIT }), breaks: ["mysql.one-primary"] },
  "MYSQL-2": { witness: witnessOf({ orders: ["cutover"] }), breaks: ["mysql.durable"] },
  "MYSQL-3": { witness: witnessOf({ faults: [cut("db1>db2"), CRASH] }), breaks: ["mysql.durable"] },
  "MYSQL-4": { witness: witnessOf({ orders: ["clone"] }), breaks: ["mysql.routing"] },
};
