import { aws } from "seedbed/guests";
import { set } from "seedbed/workloads";

const test = (name, env) =>
  set({
    name,
    servers: { aws: aws() },
    participant: { file: "./s3.mjs", env },
    expectedErrors: ["PreconditionFailed"],
  });

export const bug = test("bug", { BUG: "1" });
export const twin = test("twin", {});
