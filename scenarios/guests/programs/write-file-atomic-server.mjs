// A list service that rewrites one JSON file on each add. A partly written file would fail to parse at the next start.
import fs from "node:fs";
import writeFileAtomic from "write-file-atomic";
import { serve } from "./list-service.mjs";

const read = () => (fs.existsSync("list.json") ? JSON.parse(fs.readFileSync("list.json", "utf8")) : []);
const list = read();
const folder = await fs.promises.open(".");
serve({
  add: async (value) => {
    list.push(value);
    await writeFileAtomic("list.json", JSON.stringify(list));
    if (process.env.TRUSTS_RENAME !== "true") await folder.sync();
  },
  read,
});
