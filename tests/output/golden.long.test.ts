/**
 * Whole outputs of the main path, and their budgets. `npx vitest run --project long tests/output -u` rewrites the .txt
 * files; read their difference before you commit it. A new line must fit into a budget, or replace another.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { describe, expect, test } from "vitest";
import { inProcess } from "../cli/in-process.ts";
import { main, seedbed, temporaryFolder } from "../cli/seedbed.ts";
import { exampleFiles } from "../docs/pages.ts";
import { withoutDraws } from "./draws.ts";

const LINES_MAX = { pass: 8, block: 15, replay: 30 };

/** Short runs of the KV store, whose clients answer reads from a write that was slow. */
const CACHING_KV = `import { selectScenarios } from "seedbed";
const [{ scenario: kv }] = await selectScenarios({ arguments: ["kv-partitions"] });
export default {
  ...kv,
  name: "cached-kv",
  settings: { ...kv.settings, nodes: { kind: "choice", of: [3], about: "members" }, chaosUs: { kind: "choice", of: [1_000_000], about: "length" } },
  operations: (...given) => kv.operations(...given).slice(0, 100),
  floors: { ...kv.floors, operationsMin: 1 },
  client: (host, context) => {
    const client = kv.client(host, context);
    const cache = new Map();
    return {
      invoke: async (operation) => {
        if (operation.f === "get" && cache.has(operation.key)) return { type: "ok", value: cache.get(operation.key) };
        const startMs = performance.now();
        const outcome = await client.invoke(operation);
        if (operation.f === "put" && performance.now() - startMs > 300) cache.set(operation.key, operation.value);
        return outcome;
      },
    };
  },
};`;

const toys = exampleFiles("workloads");
const SUBJECTS = {
  core: { files: { "cached.scenario.mjs": CACHING_KV }, correct: "kv", faulty: "cached.scenario.mjs", seeds: 6 },
  workload: {
    files: {
      ...toys,
      // The fourth repetition of a request gets a new id, and so is executed again.
      "repeating.mjs": toys["counter.participant.mjs"].replace("./rpc", "./repeating-rpc"),
      "repeating-rpc.mjs": toys["rpc.mjs"]
        .replace("const timer", "let tries = 0;\n  const timer")
        .replace("(host, request), 400", "(host, ++tries === 4 ? { ...request, id: Math.random() } : request), 400"),
      "repeating.scenario.mjs": toys["counter.scenario.mjs"].replace("counter.participant", "repeating"),
    },
    correct: "counter.scenario.mjs",
    faulty: "repeating.scenario.mjs",
    seeds: 12,
  },
};

function project(files, start = inProcess) {
  const cwd = temporaryFolder();
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(path.join(cwd, name), text);
  /** The lines of stderr, which all come first, and of stdout. Progress is left out, and times are masked. */
  const run = async (command, exitCode) => {
    const { code, stdout, stderr } = await start(command.split(" "), { cwd });
    expect(code, `${command}\n${stderr}${stdout}`).toBe(exitCode);
    return (stderr.replace(/^\d+ s: .* …\n/gm, "") + stdout)
      .replace(/ in [\d.]+ s\b/g, " in … s")
      .replace(/digest \w{16}/g, "digest …")
      .replaceAll(path.resolve(main().at(-1), "../../.."), "…")
      .trimEnd();
  };
  return Object.assign(run, { cwd });
}

const golden = (name, text) => expect.soft(`${withoutDraws(text)}\n`).toMatchFileSnapshot(`${name}.txt`);
const linesIn = (text) => text.split("\n").length;
const blocksIn = (text) => text.split("\n\n").filter((part) => /^(\d+\) )?FAIL /.test(part.trimStart()));
const sentenceOf = (text) => /^ +\S.*\n {4}(.{40})/m.exec(text)[1];

function expectPass(text) {
  expect(linesIn(text)).toBeLessThanOrEqual(LINES_MAX.pass);
  expect(text).toMatch(/^tested .*\nfaults: .*\nchecked: .*\n(.*\n)*held: .*$/);
}

function expectFailure(text) {
  expect(blocksIn(text)).not.toEqual([]);
  for (const block of blocksIn(text)) {
    expect(linesIn(block.trim())).toBeLessThanOrEqual(LINES_MAX.block);
    // No seed repeats an aimed run, so its block also says how to replay it.
    const commands = /FAIL .* aimed run /.test(block) ? ["replay", "explain"] : ["explain"];
    expect(block.match(/(?<=npx seedbed )\w+/g)).toEqual(commands);
  }
  expect(text).toMatch(/\nfailed: .*$/);
}

describe.each(Object.entries(SUBJECTS))("%s", (name, { files, correct, faulty, seeds }) => {
  const run = project(files);
  const flags = `--seeds ${seeds} --base golden --workers 1 --shrink-attempts 25`;

  test("a pass", async () => {
    const text = await run(`campaign ${correct} ${flags}`, 0);
    await golden(`${name}-pass`, text);
    expectPass(text);
    expect(await run("explain", 64)).toContain("has no new failure");
  });

  test("an unknown campaign ends with its reason", async () => {
    const late = { format: 1, faults: [{ kind: "pause", hosts: ["n1"], atUs: 900_000_000, forUs: 1000 }] };
    const plan = path.join(temporaryFolder(), "plan.json");
    fs.writeFileSync(plan, JSON.stringify(late));
    const text = await run(`campaign ${correct} --seeds 2 --base golden --workers 1 --plan ${plan}`, 2);
    await golden(`${name}-unknown`, text.replaceAll(plan, "plan.json"));
    expect(text).toMatch(/\nunknown: faults\[0\] \(pause\) of the plan was injected in no run of .*$/);
  });

  test("a failure has one description, and commands take its number", async () => {
    const text = await run(`campaign ${faulty} ${flags}`, 1);
    await golden(`${name}-failure`, text);
    expectFailure(text);
    expect(text).not.toMatch(/\.seedbed|process \d/);

    const replay = await run("replay", 1);
    await golden(`${name}-replay`, replay);
    expect(linesIn(replay)).toBeLessThanOrEqual(LINES_MAX.replay);
    const sentence = sentenceOf(blocksIn(text)[0]);
    expect(replay).toContain(sentence);
    expect((await run("explain --workers 1", 1)).replace(/\s+/g, " ")).toContain(sentence);
    expect(await run("report 1 --no-explain", 0)).toMatch(/shrunk\.html$/);
    expect(await run("shrink 1 --shrink-attempts 1 --workers 1", 1)).toMatch(/npx seedbed explain 1$/);
    expect(await run("replay 99", 64)).toContain("there is no failure 99");

    await run(
      `keep ${blocksIn(text)
        .map((_, i) => i + 1)
        .join(" ")} --known bug-17`,
      0,
    );
    // A run that has two kinds of failure has one block, so its second kind is reported once the first is known.
    if (text.match(/^ {2}kind: /gm).length > blocksIn(text).length) {
      await run(`campaign ${faulty} ${flags}`, 1);
      await run("keep 1 --known bug-17", 0);
    }
    const known = await run(`campaign ${faulty} ${flags}`, 0);
    await golden(`${name}-known`, known);
    expectPass(known);
  });

  test("a merge prints the blocks of its shards, with paths", async () => {
    const other = project(files);
    const shard = (number) =>
      inProcess(`campaign ${faulty} ${flags} --shard ${number}/2 --out part-${number}`.split(" "), { cwd: other.cwd });
    await shard(1);
    await shard(2);
    const text = await other("merge part-1 part-2 --out whole", 1);
    await golden(`${name}-merge`, text);
    expectFailure(text);
    expect(text).toMatch(/explain whole\/failures\/\S+\/shrunk\.json\n/);
  });
});

test("the help begins with at most eight commands, and that of campaign with at most eight flags", async () => {
  const run = project({}, seedbed);
  const [all, campaign] = [await run("--help", 0), await run("campaign --help", 0)];
  await golden("help", all);
  await golden("campaign-help", campaign);
  const firstOf = (text, entry) =>
    text
      .split("\n\n")
      .find((part) => entry.test(part))
      .match(entry);
  expect(firstOf(all, /^ {2}seedbed \w/gm).length).toBeLessThanOrEqual(8);
  expect(firstOf(campaign, /^ {2}(-\w,| {3}) --\w/gm).length).toBeLessThanOrEqual(8);
  expect(campaign).not.toMatch(/\[(array|boolean|string|default)/);
});

test("the project of init passes without a warning, and a bare campaign names its scenario at once", async () => {
  const run = project({}, seedbed);
  await run("init", 0);
  const text = await run("campaign register.scenario.ts --seeds 50 --base golden --workers 1", 0);
  expect(text).toMatch(/^tested .*\nfaults: .*\nchecked: .*\nheld: .*$/);
  expect(await run("campaign --grep ^none$", 4)).toMatch(/^This runs .* npx seedbed campaign register\.scenario\.ts\n/);
});

test("an interrupted campaign prints its blocks", async () => {
  let isSent = false;
  const { code, stdout } = await seedbed(["campaign", "lesson-stale-read", "--seeds", "100000", "--workers", "1"], {
    onErr: (text, kill) => {
      if (!isSent && text.includes("found in ")) kill("SIGINT");
      isSent ||= text.includes("found in ");
    },
  });
  expect(code).toBe(130);
  expect(stdout).toMatch(
    /^\n1\) FAIL .*\(not shrunk: interrupted\)\n.*explain 1\n.*--resume .*\ninterrupted: failed: [^\n]*\n$/s,
  );
});
