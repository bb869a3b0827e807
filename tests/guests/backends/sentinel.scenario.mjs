import { redisServer } from "seedbed/guests";
import { set } from "seedbed/workloads";

const test = (name, env) =>
  set({
    name,
    servers: { redis: redisServer },
    participant: { file: "./sentinel.cjs", env },
    faults: { also: { servers: ["redis-failover"] } },
  });

export const bug = test("bug", { BUG: "1" });
export const twin = test("twin", {});
