// Runs the table of the ways to run against a built or installed package, and exits with 1 if a cell is wrong.
//
//   node tests/ways/main.mjs PACKAGE [--grep REGEXP] [--sample N --turn T] [--list]
//
// The flags select rows. The project of a row with a wrong cell is kept, with a log of its commands and their output.
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { parseArgs } from "node:util";
import { sampleOf } from "../schedule/sample.mjs";
import { cellsOf, runRow } from "./cells.mjs";
import { Project } from "./project.mjs";
import { nameOf, rowsOf } from "./rows.mjs";

const text = { type: "string" };
const options = { grep: text, sample: text, turn: text, list: { type: "boolean" } };
const { values, positionals } = parseArgs({ options, allowPositionals: true });
if (positionals.length !== 1) throw new Error("Name the folder of the package, such as node_modules/seedbed.");

const all = rowsOf().map((row, index) => ({ row, name: `${index + 1}: ${nameOf(row)}` }));
const matching = all.filter(({ name }) => new RegExp(values.grep ?? "").test(name));
const rows = sampleOf(matching, { count: Number(values.sample ?? Infinity), turn: Number(values.turn ?? 0) });
const counts = { right: 0, WRONG: 0, blocked: 0 };

/** A cell is blocked if it needs what a wrong cell should have made. */
async function decideRow(row) {
  const root = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-ways-")));
  const project = new Project(path.resolve(positionals[0]), root);
  const open = new Set(cellsOf(row));
  const wrongBefore = counts.WRONG;
  const record = (outcome, name, why = "") => {
    counts[outcome]++;
    open.delete(name);
    console.log([outcome, name, why.replace(/\s+/g, " ").slice(0, 600)].join("\t"));
  };
  const decide = async (name, cell) => {
    try {
      const result = await cell();
      record("right", name);
      return result;
    } catch (error) {
      return record("WRONG", name, error.message);
    }
  };
  await runRow(project, row, decide).catch((error) => record("WRONG", "preparation", error.message));
  await project.endProcesses();
  for (const name of open) record("blocked", name);
  if (counts.WRONG > wrongBefore) console.log(`See ${path.join(root, "log")}.`);
  else fs.rmSync(root, { recursive: true, maxRetries: 5 });
}

for (const { row, name } of rows) {
  console.log(name);
  if (!values.list) await decideRow(row);
}
const cells = `${counts.right} cells are right, ${counts.WRONG} are wrong and ${counts.blocked} are blocked`;
if (!values.list) console.log(`${rows.length} of ${all.length} rows ran: ${cells}.`);
process.exitCode = counts.WRONG + counts.blocked > 0 || rows.length === 0 ? 1 : 0;
