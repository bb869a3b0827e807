import { aws } from "seedbed/guests";
import { queue } from "seedbed/workloads";

const test = (name, env) => queue({ name, servers: { aws: aws() }, participant: { file: "./sqs.mjs", env } });

export const bug = test("bug", { BUG: "1" });
export const twin = test("twin", {});
