/** Runs `campaign --watch` in a new folder, and edits its files. */
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, onTestFinished, vi } from "vitest";
import { main, seedbed, temporaryFolder } from "./seedbed.ts";

const WAITING = "Waiting for an edit.";
/** Follows the result of a round that has kept its processes. */
export const CHECKING = "Checking this result";

/** The content of a file is a text, `{ link }` for a symbolic link, or null to remove it. */
export function watching(files, words) {
  const cwd = temporaryFolder();
  const write = (name, content) => {
    const file = path.join(cwd, name);
    fs.mkdirSync(path.dirname(file), { recursive: true });
    if (typeof content === "string") return fs.writeFileSync(file, content);
    fs.rmSync(file, { force: true });
    if (content !== null) fs.symlinkSync(content.link, file);
  };
  for (const [name, text] of Object.entries(files)) write(name, text);
  const env = { ...process.env, NO_COLOR: "1", GITHUB_ACTIONS: "" };
  const child = spawn(process.execPath, [...main(), "campaign", ...words, "--watch"], { cwd, env });
  onTestFinished(() => void child.kill("SIGTERM"));
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
  /** Returns what was printed since the last call, once it has these words. */
  const until = async (words = WAITING) => {
    await vi.waitFor(() => expect(output).toContain(words), { timeout: 200_000, interval: 20 });
    const end = output.indexOf(words) + words.length;
    const printed = output.slice(0, end);
    output = output.slice(end);
    return printed;
  };
  const edit = (name, text, words) => {
    write(name, text);
    return until(words);
  };
  const freshDigests = async () => {
    await seedbed(["campaign", ...words, "--out", "../" + path.basename(cwd) + "-fresh"], { cwd });
    onTestFinished(() => fs.rmSync(`${cwd}-fresh`, { recursive: true }));
    return digestsIn(`${cwd}-fresh`);
  };
  return { cwd, child, until, edit, freshDigests, digests: () => digestsIn(path.join(cwd, ".seedbed/runs/latest")) };
}

function digestsIn(folder) {
  const lines = fs.readFileSync(path.join(folder, "results.jsonl"), "utf8").trim().split("\n");
  const runs = lines.map((line) => JSON.parse(line.slice(line.indexOf("{"))));
  return runs.flatMap(({ isCorpus, seed, digest }) => (isCorpus ? [] : `${seed} ${digest}`)).sort();
}

/** On Linux. */
export function descendantsOf(pid) {
  const children = fs.readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ").filter(Boolean);
  return children.flatMap((each) => [each, ...descendantsOf(each)]);
}
