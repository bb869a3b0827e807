/** The tables that `--write` fills. Each stands on one page, between `<!-- bench PART -->` and `<!-- end -->`. */
import * as fs from "node:fs";
import * as path from "node:path";
import { type Headline, machineName } from "./measure.ts";

const PAGES = ["../../docs/reference/benchmarks.md", "README.md", "reports/README.md"];

/** Leaves the pages as they are if the part has no table, or was skipped. */
export function writeTable(part: string, headlines: readonly Headline[]): void {
  if (headlines.length > 0) writeRows(part, [[`\`npm run bench -- ${part}\``, "result", "details"], ...headlines]);
}

/** The first row is the header. */
export function writeRows(part: string, rows: readonly (readonly string[])[]): void {
  const lines = rows.map((cells) => `| ${cells.map((cell) => cell.trim().replaceAll("|", "\\|")).join(" | ")} |`);
  lines.splice(1, 0, `|${"---|".repeat(rows[0]!.length)}`);
  const table = new RegExp(`(?<=<!-- bench ${part} -->\n).*?(?=<!-- end -->)`, "s");
  for (const file of PAGES.map((name) => path.resolve(import.meta.dirname, name))) {
    const page = fs.readFileSync(file, "utf8");
    if (!table.test(page)) continue;
    const filled = page.replace(table, () => `${lines.join("\n")}\n`);
    fs.writeFileSync(
      file,
      filled.replace(/^Machine: .*$/m, () => `Machine: ${machineName()}.`),
    );
  }
}
