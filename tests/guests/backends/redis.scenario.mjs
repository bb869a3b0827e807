import { redisServer } from "seedbed/guests";
import { keyValue } from "seedbed/workloads";

const test = (name, env) =>
  keyValue({
    name,
    servers: { redis: redisServer },
    participant: { file: "./redis.cjs", env },
    faults: { also: { servers: ["redis-switchover"] } },
  });

export const bug = test("bug", { BUG: "1" });
export const twin = test("twin", {});
