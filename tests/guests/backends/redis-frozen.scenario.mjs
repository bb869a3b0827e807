import { redisServer } from "seedbed/guests";
import { set } from "seedbed/workloads";

const test = (name, env) =>
  set({
    name,
    servers: { redis: redisServer },
    participant: { file: "./replicated.cjs", env },
    faults: { servers: ["redis-switchover"], participants: [] },
  });

export const bug = test("bug", { BUG: "deaf" });
export const twin = test("twin", {});
