// The project of one row: its files, the processes that run in it, and the evidence that its system leaves.
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

const HERE = import.meta.dirname;
const PROCESS_MS_MAX = 600_000;

export class Project {
  #root;
  #processes = [];
  #folders = 0;

  /** The evidence and the log lie beside the project, where `--watch` does not see them. */
  constructor(installed, root) {
    this.#root = root;
    fs.cpSync(path.join(HERE, "system"), this.at(), { recursive: true });
    fs.writeFileSync(this.at("package.json"), '{ "type": "module" }');
    fs.mkdirSync(this.at("node_modules"));
    fs.symlinkSync(installed, this.at("node_modules/seedbed"));
    // The queue, coverage and vitest find their packages in the folder above the project.
    fs.symlinkSync(path.join(HERE, "../../node_modules"), this.at("../node_modules"));
    this.clearEvidence();
  }

  at(...names) {
    return path.resolve(this.#root, "project", ...names);
  }

  json(...names) {
    return JSON.parse(fs.readFileSync(this.at(...names), "utf8"));
  }

  linesIn(folder) {
    const lines = fs.readFileSync(this.at(folder, "results.jsonl"), "utf8").match(/\{.*/g) ?? [];
    return lines.map((line) => JSON.parse(line));
  }

  newFolder() {
    return `results-${++this.#folders}`;
  }

  /** Edits the system. Each bug has the tags of the runs that show it, or "all". The system then needs the flags. */
  plant(flags, { bug = [], knownBug = [] }) {
    this.clearEvidence();
    const variant = JSON.stringify({
      bug,
      knownBug,
      spreadsKnownBug: Boolean(flags.known),
      isSlow: Boolean(flags["run-timeout"]),
      breaksDesign: flags["design-rules"] === false,
      needsValidation: flags.validate === "all",
      hasSpecification: (flags.validate ?? null) !== null,
    });
    this.#log(`\n$ echo 'export default ${variant};' > variant.mjs\n`);
    fs.writeFileSync(this.at("variant.mjs"), `export default ${variant};\n`);
  }

  clearEvidence() {
    fs.writeFileSync(this.at("../evidence"), "");
  }

  /** The tags of the runs for which the system has recorded this event, in ascending order. */
  tags(event) {
    const tags = fs.readFileSync(this.at("../evidence"), "utf8").match(new RegExp(`(?<=^${event} )\\d+`, "gm"));
    return [...new Set(tags)].sort().map(Number);
  }

  /** The result has `output`, and has `code` once `ended` has resolved. */
  start(program, words, variables = {}) {
    const env = {
      ...process.env,
      NO_COLOR: "1",
      NODE_OPTIONS: `--require ${JSON.stringify(path.join(HERE, "witness.cjs"))}`,
      WAYS_EVIDENCE: this.at("../evidence"),
      ...variables,
    };
    this.#log(`\n$ ${path.basename(program)} ${words.join(" ")}\n`);
    const child = spawn(program, words, { cwd: this.at(), env, timeout: PROCESS_MS_MAX, killSignal: "SIGKILL" });
    const started = { child, output: "" };
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding("utf8").on("data", (text) => {
        started.output += text;
        this.#log(text);
      });
    started.ended = once(child, "close").then(([code, signal]) => Object.assign(started, { code: code ?? signal }));
    this.#processes.push(started);
    return started;
  }

  seedbed(words, variables) {
    return this.start(process.execPath, ["node_modules/seedbed/dist/cli/main.js", ...words], variables);
  }

  async endProcesses() {
    for (const started of this.#processes.splice(0).reverse()) await end(started);
  }

  #log(text) {
    fs.appendFileSync(this.at("../log"), text);
  }
}

/** Waits until the condition holds or the process has ended. */
export async function waitFor(started, condition) {
  while (started.code === undefined && !condition()) await sleep(50);
}

export function end(started) {
  started.child.kill("SIGTERM");
  return started.ended;
}
