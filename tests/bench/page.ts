/** The tables of docs/reference/benchmarks.md. Each stands between `<!-- bench PART -->` and `<!-- end -->`. */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { type Headline, machineName } from "./measure.ts";

const PAGE = path.resolve(import.meta.dirname, "../../docs/reference/benchmarks.md");

/** Edited pages, this one above all, do not change what is measured. */
function commitOf(cwd: string): string {
  const git = (...words: string[]): string => execFileSync("git", words, { cwd, encoding: "utf8" }).trim();
  const isEdited = git("status", "--porcelain", "--", ":/", ":/!docs", ":/!*.md") !== "";
  return `${git("rev-parse", "--short=8", "HEAD")}${isEdited ? " with uncommitted changes" : ""}`;
}

/** Leaves the page as it is if the part has no table, or was skipped. */
export function writeTable(part: string, headlines: readonly Headline[], against?: string): void {
  if (headlines.length === 0) return;
  const details = against === undefined ? "details" : `details, against ${commitOf(against)}`;
  const lines = [
    `| \`npm run bench -- ${part}\` | result at ${commitOf(path.dirname(PAGE))} | ${details} |`,
    "|---|---|---|",
    ...headlines.map((cells) => `| ${cells.map((cell) => cell.trim().replaceAll("|", "\\|")).join(" | ")} |`),
  ];
  const page = fs
    .readFileSync(PAGE, "utf8")
    .replace(/^Machine: .*$/m, () => `Machine: ${machineName()}.`)
    .replace(new RegExp(`(?<=<!-- bench ${part} -->\n).*?(?=<!-- end -->)`, "s"), () => `${lines.join("\n")}\n`);
  fs.writeFileSync(PAGE, page);
}
