import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { main, seedbed, temporaryFolder } from "../cli/seedbed.ts";

const page = fs.readFileSync(new URL("../../docs/campaigns/debugging.md", import.meta.url), "utf8");

const system = (read, boot = "") => `import { rpc } from "seedbed";
import { keyValue } from "seedbed/workloads";
const api = rpc(7000, ["read", "write"]);
export const store = keyValue({
  server: (host) => {
    const values = new Map(); ${boot}
    api.serve(host, { read: (key) => ${read}, write: (key, value) => void values.set(key, value) });
  },
  participant: (host) => api.client(host, "n1"),
});`;

it("the manual's script for git bisect skips the commits that cannot judge a repro", async () => {
  const cwd = temporaryFolder();
  onTestFinished(() => fs.rmSync(cwd, { recursive: true }));
  const git = (...args) =>
    execFileSync("git", ["-c", "user.name=test", "-c", "user.email=test@localhost", ...args], { cwd }).toString();
  const right = "values.get(key)";
  const commits = {
    first: system(right),
    "syntax error": system("="),
    "other failure": system(right, 'throw new Error("broken");'),
    repaired: system(right),
    culprit: system("undefined"),
  };
  git("init", "-q");
  for (const [subject, text] of Object.entries(commits)) {
    fs.writeFileSync(path.join(cwd, "store.mjs"), text);
    git("add", "store.mjs");
    git("commit", "-qm", subject);
  }
  await seedbed("campaign store.mjs --seeds 1..1 --no-shrink --workers 1 --out out".split(" "), { cwd });
  const repro = fs.readdirSync(cwd, { recursive: true }).find((file) => file.endsWith("repro.json"));
  fs.copyFileSync(path.join(cwd, repro), path.join(cwd, "repro.json"));
  fs.writeFileSync(path.join(cwd, "bisect.cjs"), /```js bisect.cjs\n(.*?)```/s.exec(page)[1]);

  git("bisect", "start", "HEAD", "HEAD~4");
  git("checkout", "-q", ":/syntax error");
  git("bisect", "run", process.execPath, "bisect.cjs", "repro.json", process.execPath, ...main());
  const log = git("bisect", "log");
  expect(log).toMatch(/skip: .* syntax error/);
  expect(log).toMatch(/skip: .* other failure/);
  expect(log).toMatch(/first bad commit: .* culprit/);
});
