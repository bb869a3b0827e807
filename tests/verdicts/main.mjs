// Runs the table of verdicts (table.mjs) against a built or installed package, and exits with 1 if a cell is wrong.
//
//   node tests/verdicts/main.mjs PACKAGE [--grep REGEXP] [--sample N --turn T] [--list] [--without-go]
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { sampleOf } from "../schedule/sample.mjs";
import { stage } from "./stage.mjs";

const [text, flag] = [{ type: "string" }, { type: "boolean" }];
const options = { grep: text, sample: text, turn: text, list: flag, "without-go": flag };
const { values, positionals } = parseArgs({ options, allowPositionals: true });
if (positionals.length !== 1) throw new Error("Name the folder of the package, such as node_modules/seedbed.");
process.env.SEEDBED_TEST_HANG_MS = "300";

const project = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-verdicts-"));
process.on("exit", () => fs.rmSync(project, { recursive: true }));
await stage(path.resolve(positionals[0]), project);
const { cellsOf } = await import(pathToFileURL(path.join(project, "table.mjs")));
const all = await cellsOf({
  hasGo: !values["without-go"],
});

const matching = all.filter(({ name }) => new RegExp(values.grep ?? "").test(name));
const cells = sampleOf(matching, { count: Number(values.sample ?? Infinity), turn: Number(values.turn ?? 0) });
let wrong = 0;
for (const { name, expected, decide } of cells) {
  if (values.list) {
    console.log(name);
    continue;
  }
  const before = process.cpuUsage();
  const { outcome, why = "", expected: wanted = expected } = await decide();
  const { user, system } = process.cpuUsage(before);
  const isRight = wanted.includes(outcome);
  if (!isRight) wrong++;
  const columns = [isRight ? "right" : "WRONG", name, outcome, `${((user + system) / 1e6).toFixed(1)} s`];
  console.log([...columns, why.replace(/\s+/g, " ").slice(0, isRight ? 120 : 600)].join("\t"));
}
if (!values.list) console.log(`${cells.length} of ${all.length} cells ran, and ${wrong} are wrong.`);
process.exitCode = wrong > 0 || cells.length === 0 ? 1 : 0;
