import { mysql } from "seedbed/guests";
import { set } from "seedbed/workloads";

const test = (name, env) => set({ name, servers: { db: mysql() }, participant: { file: "./mysql.cjs", env } });

export const bug = test("bug", { BUG: "1" });
export const twin = test("twin", {});
