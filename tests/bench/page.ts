/** The tables of docs/reference/benchmarks.md. Each stands between `<!-- bench PART -->` and `<!-- end -->`. */
import * as fs from "node:fs";
import * as path from "node:path";
import { type Headline, machineName } from "./measure.ts";

const PAGE = path.resolve(import.meta.dirname, "../../docs/reference/benchmarks.md");

/** Leaves the page as it is if the part has no table, or was skipped. */
export function writeTable(part: string, headlines: readonly Headline[]): void {
  if (headlines.length > 0) writeRows(part, [[`\`npm run bench -- ${part}\``, "result", "details"], ...headlines]);
}

/** The first row is the header. */
export function writeRows(part: string, rows: readonly (readonly string[])[]): void {
  const lines = rows.map((cells) => `| ${cells.map((cell) => cell.trim().replaceAll("|", "\\|")).join(" | ")} |`);
  lines.splice(1, 0, `|${"---|".repeat(rows[0]!.length)}`);
  const page = fs
    .readFileSync(PAGE, "utf8")
    .replace(/^Machine: .*$/m, () => `Machine: ${machineName()}.`)
    .replace(new RegExp(`(?<=<!-- bench ${part} -->\n).*?(?=<!-- end -->)`, "s"), () => `${lines.join("\n")}\n`);
  fs.writeFileSync(PAGE, page);
}
