// PROMISE=atomic accepts any value that was ever stored, whole. PROMISE=durable also requires the last completed one.
import * as fs from "node:fs";
import { open, valueAfter } from "./stores.mjs";

const saved = fs.readFileSync(0, "utf8").split("\n").length - 1;
const value = await (await open()).load();
const found = [0, 1, 2].findIndex((steps) => valueAfter(steps) === value);
if (found < 0) throw new Error("the value was never stored");
if (process.env.PROMISE === "durable" && found < saved) throw new Error(`step ${saved} is lost`);
