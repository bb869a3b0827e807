// Conducts the campaign of a row in the way that the row names. Each way resolves to `{ code, output, folder }`.
import { once } from "node:events";
import * as fs from "node:fs";
import * as net from "node:net";
import { wordsOf } from "./flags.mjs";
import { end, waitFor } from "./project.mjs";

const PORT_ATTEMPTS_MAX = 5;
const ROUND_END = "Waiting for an edit.";
const LATEST = ".seedbed/runs/latest";

/** Returns a function that runs the campaign after an edit. Its argument says whether the system now has the bug. */
export function wayOf(project, row) {
  if (row.via === "library") return () => viaLibrary(project, row);
  if (row.via === "vitest") return () => viaVitest(project, row);
  if (row.watch) return watching(project, row);
  if (row.shard) return (hasBug) => inShards(project, row, hasBug);
  return (hasBug) => campaign(project, row, hasBug);
}

export async function campaign(project, row, hasBug) {
  // `--last-failed` does not find a campaign that had `--out`.
  const folder = row.resume || row.shard ? project.newFolder() : null;
  if (row.resume) await interrupt(project, row, folder, hasBug);
  const { started, helpers } = await begin(
    project,
    row,
    folder === null ? [] : [row.resume ? "--resume" : "--out", folder],
  );
  const { code, output } = await started.ended;
  for (const helper of helpers) await end(helper);
  return { code, output, folder: folder ?? LATEST };
}

/** Kills a campaign after a few runs, or after the first failing one. If no run follows that, it ends by itself. */
async function interrupt(project, row, folder, hasBug) {
  const gate = project.at(`../gate-${folder}`);
  fs.writeFileSync(gate, "");
  const variables = { WAYS_GATE: gate, WAYS_GATE_AFTER: hasBug ? "failure" : "runs" };
  const { started, helpers } = await begin(project, row, ["--out", folder], variables);
  await waitFor(started, () => fs.existsSync(`${gate}-reached`));
  started.child.kill("SIGKILL");
  fs.rmSync(gate);
  await started.ended;
  for (const helper of helpers) await end(helper);
}

async function begin(project, row, more, variables) {
  const redis = row.queue ? await startRedis(project) : null;
  const files = row.grep ? ["echo.scenario.mjs", "unwanted.scenario.mjs"] : ["echo.scenario.mjs"];
  const flags = wordsOf(row, { resume: null, queue: redis?.address });
  const started = project.seedbed(["campaign", ...files, ...flags, ...more], variables);
  if (redis === null) return { started, helpers: [] };
  const worker = project.seedbed(["work", "--queue", redis.address, "--workers", "1"], variables);
  return { started, helpers: [worker, redis.server] };
}

/** Another process can take the free port before the server does. */
async function startRedis(project) {
  for (let attempt = 1; ; attempt++) {
    const probe = net.createServer().listen(0, "127.0.0.1");
    await once(probe, "listening");
    const { port } = probe.address();
    await once(probe.close(), "close");
    const server = project.start("redis-server", ["--bind", "127.0.0.1", "--port", `${port}`, "--save", ""]);
    await waitFor(server, () => server.output.includes("Ready to accept connections"));
    if (server.code === undefined) return { server, address: `redis://127.0.0.1:${port}` };
    if (attempt === PORT_ATTEMPTS_MAX) throw new Error(`redis-server does not start: ${server.output}`);
  }
}

async function inShards(project, row, hasBug) {
  const comparison = { baseline: row.baseline, "cost-limit": row["cost-limit"], "save-baseline": row["save-baseline"] };
  const own = { ...row, "save-baseline": null, ...(row.shard === "plain" && { baseline: null, "cost-limit": null }) };
  const shards = [
    await campaign(project, { ...own, shard: "0/2" }, hasBug),
    // One shard is enough to cross these with shards.
    await campaign(project, { ...own, shard: "1/2", resume: null, queue: null, workers: "1" }, hasBug),
  ];
  const folder = project.newFolder();
  const words = ["merge", ...shards.map((each) => each.folder), ...wordsOf(comparison), "--out", folder];
  const { code, output } = await project.seedbed(words).ended;
  return { code, output, folder, shards };
}

/** One command serves all rounds. A round has no exit code, so its printed verdict stands for one. */
function watching(project, row) {
  let watch;
  return async () => {
    watch ??= (await begin(project, row, [])).started;
    watch.output = "";
    await waitFor(watch, () => watch.output.includes(ROUND_END));
    const verdict = watch.output.match(/^(held|failed|unknown)(?=: \d+ runs?)/gm)?.at(-1);
    const code = watch.code ?? ["held", "failed", "unknown"].indexOf(verdict);
    return { code, output: watch.output, folder: LATEST };
  };
}

async function viaLibrary(project, row) {
  const folder = project.newFolder();
  const { code, output } = await project.start(process.execPath, ["library.mjs", folder, JSON.stringify(row)]).ended;
  return { code, output, folder };
}

async function viaVitest(project, row) {
  const words = ["../node_modules/vitest/vitest.mjs", "run", "echo.spec.mjs"];
  const { code, output } = await project.start(process.execPath, words, { WAYS_ROW: JSON.stringify(row) }).ended;
  const tests = project.at(".seedbed/tests");
  return { code, output, folder: fs.existsSync(tests) && project.at(tests, fs.readdirSync(tests)[0]) };
}
