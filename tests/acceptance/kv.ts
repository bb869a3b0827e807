/** Runs examples/kv from the installed package, in a campaign and on real processes. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished, vi } from "vitest";
import { stablePort } from "../ports.ts";
import type { Project } from "./project.ts";

const PATIENCE = { timeout: 120_000, interval: 50 };

export async function kvExample(project: Project): Promise<void> {
  await project.expect("cp -r node_modules/seedbed/examples/kv kv");
  const folder = project.at("kv");
  await kvInCampaigns(folder);
  await kvOnProcesses(folder);
}

/** The example in `folder` passes its campaign, and fails it with a planted bug. */
export async function kvInCampaigns(folder: Project): Promise<void> {
  const campaign = "npx --no-install seedbed campaign counter.scenario.js --seeds 10 --base demo --workers 1";
  expect(await folder.expect(campaign)).toContain("held: 10 runs");
  const source = folder.read("store.js");
  folder.write({ "store.js": source.replace("if (swap.result) return", "return") });
  expect(await folder.expect(`${campaign} --bail --no-shrink`, 1)).toContain("linearizable");
  folder.write({ "store.js": source });
}

/** The example in `folder` runs as three processes, and survives a kill of each. */
export async function kvOnProcesses(folder: Project): Promise<void> {
  const source = folder.read("store.js");
  const port = await stablePort(6);
  folder.write({ "store.js": source.replace(/: 700([01])\b/g, (_, i) => `: ${port + Number(i)}`) });
  const serve = (...words: string[]): ChildProcess => {
    const child = spawn(process.execPath, ["main.js", "serve", ...words], { cwd: folder.folder, stdio: "ignore" });
    onTestFinished(() => void child.kill("SIGKILL"));
    return child;
  };
  const ask = async (words: string): Promise<{ type: string }> =>
    JSON.parse((await folder.run(`node main.js ${words}`)).stdout);
  const reads = (value: number): Promise<void> =>
    vi.waitFor(async () => expect(await ask("read")).toEqual({ type: "ok", value }), PATIENCE);

  const servers = ["n1", "n2", "n3"].map((name) => serve(name, "--new"));
  await reads(0);
  for (const [i, server] of servers.entries()) {
    server.kill("SIGKILL");
    await once(server, "exit");
    // On a busy machine, an addition may time out. It is repeated only if it certainly had no effect.
    await vi.waitFor(async () => expect((await ask("add 5")).type).not.toBe("fail"), PATIENCE);
    await reads(5 * (i + 1));
    servers[i] = serve(`n${i + 1}`);
  }
  await reads(15);
}
