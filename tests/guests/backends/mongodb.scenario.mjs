import { mongodb } from "seedbed/guests";
import { set } from "seedbed/workloads";

const test = (name, env) => set({ name, servers: { db: mongodb() }, participant: { file: "./mongodb.cjs", env } });

export const bug = test("bug", { BUG: "1" });
export const twin = test("twin", {});
