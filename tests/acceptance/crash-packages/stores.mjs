// For each package: how to store a value, and how to read it back. PACKAGE selects one, and OPTIONS configures NeDB.
import * as fs from "node:fs";

const load = () => (fs.existsSync("data.json") ? JSON.parse(fs.readFileSync("data.json", "utf8")).value : undefined);
const plainFile = (write) => ({ save: (value) => write("data.json", JSON.stringify({ value })), load });

const options = JSON.parse(process.env.OPTIONS ?? "{}");

const STORES = {
  "write-file-atomic": async () => plainFile((await import("write-file-atomic")).default),
  atomically: async () => plainFile((await import("atomically")).writeFile),
  "fast-write-atomic": async () => plainFile((await import("fast-write-atomic")).default.promise),
  lowdb: async () => {
    const db = await (await import("lowdb/node")).JSONFilePreset("data.json", {});
    return { save: (value) => db.update((data) => (data.value = value)), load: () => db.data.value };
  },
  conf: async () => {
    const config = new (await import("conf")).default({ cwd: process.cwd() });
    return { save: (value) => config.set("value", value), load: () => config.get("value") };
  },
  "@seald-io/nedb": async () => {
    const db = new (await import("@seald-io/nedb")).default({ filename: "data.db", ...options });
    await db.loadDatabaseAsync();
    return {
      save: async (value) => {
        await db.updateAsync({ _id: "key" }, { _id: "key", value }, { upsert: true });
        await db.compactDatafileAsync();
      },
      load: async () => (await db.findOneAsync({ _id: "key" }))?.value,
    };
  },
};

export const open = STORES[process.env.PACKAGE];

/** The value of each step spans two sectors. */
export const valueAfter = (steps) => (steps === 0 ? undefined : `${steps}`.repeat(600));
