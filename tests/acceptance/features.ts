/**
 * The features that depend on how Seedbed and its optional packages are installed. layouts.long.test.ts runs them in each
 * kind of project. A feature that needs no other package belongs in package.long.test.ts, or in an `sh` block of its page.
 */
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, onTestFinished } from "vitest";
import { markedGaps, PROJECT, unexecutedIn } from "../../campaign/coverage/project.fixture.ts";
import { ENTRY_POINTS } from "../../runtime/sources/layers.ts";
import { debug } from "../cli/debugger.ts";
import { blocksOf, readPage } from "../docs/pages.ts";
import { until } from "../etcd/servers.ts";
import { canIsolate } from "../live/live.fixture.ts";
import { boardExample } from "./board.ts";
import { gatewayExample } from "./gateway.ts";
import { kvExample } from "./kv.ts";
import { cleanCloseExample } from "./clean-close.ts";
import { mysqlExample } from "./mysql.ts";
import type { Project } from "./project.ts";
import { rabbitmqExample, strictServersExample } from "./rabbitmq.ts";
import { raftGroupExample } from "./raft-group.ts";
import { recordExample } from "./record.ts";
import { libraryExamples, serveExample, serveRangesExample, serveSqlExample, supervisorExample } from "./servers.ts";
import { stablePort } from "../ports.ts";

export type Feature = (project: Project) => Promise<void>;

/** Copies the files of fixtures/ into the project. */
export function addFixtures(project: Project): void {
  const folder = path.join(import.meta.dirname, "fixtures");
  for (const name of fs.readdirSync(folder))
    project.write({ [name]: fs.readFileSync(path.join(folder, name), "utf8") });
}

/** A test file that exports its own scenarios. */
export async function oneFileExample(project: Project): Promise<void> {
  project.write({ "one-file.test.ts": readPage("tests/acceptance/fixtures/one-file.vitest.mjs") });
  const output = await project.expect("npx --no-install vitest run one-file.test 2>&1", 1);
  // The manual asks for vitest 4, because an earlier one cannot be imported outside its own workers.
  if (output.includes("RUN  v3.")) return expect(output).toContain("which load the scenario without vitest");
  expect(output).toMatch(/AssertionError: expected 1.*"unique-ids" is not exported.*2 failed \| 2 passed/s);
  expect(await project.expect(/replay: (?:npx|pnpm exec|yarn) (.*)/.exec(output)![1]!, 1)).toContain("= recorded");
}

/** Runs the dashboard in a pseudo-terminal (script, of util-linux), and quits once it has drawn its keys. */
export const DASHBOARD: string = [
  "rm -f screen; touch screen;",
  "(for i in $(seq 600); do grep -q 'q: quit\\|Script done' screen && break; sleep 0.1; done;",
  "for i in $(seq 100); do grep -q 'Script done' screen && break; printf q; sleep 0.2; done)",
  "| script -qefc 'stty cols 120 rows 30; seedbed dashboard' screen",
].join(" ");

/** Starts redis-server for the current test, and returns its URL. */
export async function startRedis(project: Project): Promise<string> {
  const port = await stablePort();
  const words = ["--port", `${port}`, "--bind", "127.0.0.1", "--save", ""];
  const server = spawn("redis-server", words, { cwd: project.folder, stdio: ["ignore", "pipe", "ignore"] });
  onTestFinished(() => void server.kill("SIGKILL"));
  await new Promise((resolve, reject) => {
    server.stdout.on("data", (text: Buffer) => text.includes("Ready to accept") && resolve(null));
    server.on("error", reject).on("exit", () => reject(new Error("redis-server has exited")));
  });
  return `redis://127.0.0.1:${port}`;
}

/** Merges, shrinks, explains and reports through `require`. */
const LIBRARY_PROGRAM = `const { explainRepro, mergeShards, shrinkRepro, writeReport } = require("seedbed");
async function main() {
  const { folder, report, exitCode } = await mergeShards(["shard-1", "shard-2"], { out: "merged" });
  const shrunk = await shrinkRepro(report.scenarios[0].failures[0].repro, { workers: 1 });
  const explained = await explainRepro(shrunk.file, { workers: 1 });
  await writeReport(shrunk.file, { out: "smallest.html", hasExplanation: false });
  await writeReport(folder);
  console.log(\`\${report.totals.runs} runs, exit \${exitCode}, \${shrunk.kind}, \${explained.kind}\`);
}
main();
`;

export type FeatureName =
  | "machines"
  | "children"
  | "campaign"
  | "start"
  | "raftGroup"
  | "kv"
  | "busiest"
  | "coverage"
  | "changed"
  | "entries"
  | "library"
  | "blink"
  | "board"
  | "level"
  | "lsm"
  | "ranges"
  | "transactions"
  | "crashCheck"
  | "workloads"
  | "cleanClose"
  | "debugger"
  | "maelstrom"
  | "serve"
  | "membershipAndBalancer"
  | "replacingNodes"
  | "serveEtcd"
  | "rabbitmq"
  | "strictServers"
  | "supervisor"
  | "mysql"
  | "serveRanges"
  | "sql"
  | "serveSql"
  | "serveSupervisor"
  | "gateway"
  | "mariadb"
  | "gatewayScenarios"
  | "live"
  | "lua"
  | "aws"
  | "postgres"
  | "postgresEngine"
  | "postgresFromWorkspaceRoot"
  | "services"
  | "builtInGuest"
  | "browserGuest"
  | "vitest"
  | "record"
  | "mutate"
  | "dashboard"
  | "queue";

export const FEATURES: { readonly [name in FeatureName]: Feature } = {
  campaign: async (project) => {
    expect(
      await project.expect("npx --no-install seedbed campaign kv --seeds 2 --base acceptance --workers 1"),
    ).toMatch(/held/);
  },
  start: async (project) => {
    const output = await project.expect("seedbed start --seed 1 --workers 1");
    expect(output).toMatch(/^stack +1 .* linearizable, crdt-converged$/m);
    expect(output).toContain("npx seedbed replay stack --seed 1");
  },
  raftGroup: raftGroupExample,
  kv: kvExample,
  board: boardExample,
  erasing: async (project) => {
    project.write({
      "erasing.mjs": `import * as crdt from "seedbed/crdt";
        const card = crdt.crdtRecord({ text: crdt.fugueText, due: crdt.mvRegister(crdt.textCodec) });
        const document = new crdt.CrdtDocument(crdt.crdtRecord({ cards: crdt.movableList(card) }));
        const { cards } = document.fields;
        const [kept, erased] = [cards.push(), cards.push()];
        const history = new crdt.UndoHistory(document);
        cards.get(erased).text.push("confidential");
        cards.get(kept).due.set("Monday");
        cards.erase(erased);
        console.log(history.undo(), JSON.stringify(cards.read()), Buffer.from(document.save()).includes("confidential"));`,
    });
    expect(await project.expect("node erasing.mjs")).toContain('true [{"text":""}] false');
  },
  children: async (project) => {
    const blocks = readPage("docs/services/children.md").matchAll(/^```js (\S+)\n(.*?)^```/gms);
    project.write(Object.fromEntries([...blocks].map(([, name, text]) => [`children/${name}`, text!])));
    const campaign = "seedbed campaign children/pool.scenario.mjs --seeds 10 --base demo --bail --workers 1";
    expect(await project.expect(campaign, 1)).toContain("double() never returned");
    expect(await project.expect("seedbed explain 1", 1)).toMatch(/the\s+kill-child\s+on\s+n1\.\d+\s+at\s/);
  },
  unreliableNetwork: async (project) => {
    const { text } = blocksOf(readPage("README.md")).find(({ info }) => info === "ts example.ts")!;
    project.write({ "unreliable.scenario.mts": text });
    const campaign =
      "seedbed campaign unreliable.scenario.mts --seeds 1..6 --set hasUnreliableNetwork=true --workers 1";
    expect(await project.expect(campaign)).toMatch(/faults: \d+ delay, \d+ loss/);
  },
  machines: async (project) => {
    await project.expect("cp -rL node_modules/seedbed/examples/settings settings");
    const campaign =
      "seedbed campaign settings/settings.scenario.js --seeds 10 --base demo --bail --no-shrink --workers 1";
    expect(await project.expect(campaign, 1)).toMatch(/ENOENT|Unexpected end of JSON|linearizable/);
    const story = await project.expect("seedbed explain 1", 1);
    expect(new Set(story.match(/n\d(?= (?:creates|opens|renames|fails to rename) \S+\.draft)/g)).size).toBeGreaterThan(
      1,
    );
    project.write({
      "settings/settings.js": readPage("examples/settings/settings.js").replace(".draft`", `.\${process.pid}.draft\``),
    });
    expect(await project.expect(campaign)).toContain("held:");
  },
  busiest: async (project) => {
    const faults = [{ kind: "kill", hosts: ["busiest"], atUs: 1_000_000, forUs: 300_000 }];
    project.write({ "busiest.json": JSON.stringify({ format: 1, faults }) });
    const output = await project.expect("seedbed run kv --seed 1 --set hasFaults=true --plan busiest.json --json");
    expect(output).toMatch(/"kill": \{\s*"injected": 1,\s*"effective": 1/);
  },
  cleanClose: cleanCloseExample,
  workloads: async (project) => {
    await project.expect("seedbed init locked --workload lock");
    const campaign = "seedbed campaign locked/lock.scenario.mjs --seed 1 --workers 1";
    const output = await project.expect(campaign);
    expect(output).toContain("held: 1 run");
    expect(output.match(/untested.*/g)).toEqual([
      'untested: errors and hangs without faults (more seeds, or --set hasFaults=false); steps of the wall clock ("clock-step" in faults.also)',
    ]);
    for (const name of ["pub-sub", "rate-limit", "model"]) {
      await project.expect(`seedbed init ${name} --workload ${name}`);
      await project.expect(`seedbed run ${name}/${name}.scenario.mjs --seed 1 --set hasBursts=true`);
    }
    const faults = [
      { kind: "action", name: "releaseStaleToken", hosts: ["c1"], atUs: 2_000_000, forUs: 1 },
      { kind: "pause", hosts: ["c2"], atUs: 2_000_000, forUs: 1_000 },
    ];
    project.write({ "action.json": JSON.stringify({ format: 1, faults }) });
    expect(await project.expect(`${campaign} --plan action.json`)).toContain("1 action, 1 fault with an effect");
    project.write({ "locked/lock.participant.mjs": "export function aquire() {}" });
    await project.expect(campaign, 64);
  },
  maelstrom: async (project) => {
    const test = "seedbed maelstrom test -w broadcast --bin node_modules/seedbed/examples/maelstrom/broadcast.mjs";
    const flags = "--time-limit 10 --nemesis partition --seed 1 --workers 1";
    expect(await project.expect(`${test} ${flags}`)).toMatch(/messages per operation: \d.*held: 1 run/s);
  },
  debugger: async (project) => {
    const own = project.at("debugged");
    const page = readPage("docs/campaigns/debugging.md");
    for (const { info, text } of blocksOf(page)) if (/^[jt]s \S/.test(info)) own.write({ [info.slice(3)]: text });
    const [campaign, replay] = [...page.matchAll(/^npx seedbed (.*)/gm)].map(([, words]) => words!);
    await own.expect(`seedbed ${campaign} --workers 1`, 1);
    const words = [path.join(project.folder, "node_modules/seedbed/dist/cli/main.js"), ...replay!.split(" ")];
    const execPath = (await own.expect("node -p process.execPath")).trim();
    const { pauses, stdout } = await debug(words, {
      cwd: own.folder,
      execPath,
      expression: "Math.sign(next - ticket)",
    });
    expect(pauses).toEqual([{ file: "tickets.ts", text: "next = ticket + 1;", value: 1 }]);
    expect(stdout).toMatch(/^digest \w+ = recorded$/m);
  },
  crashCheck: async (project) => {
    const own = project.at("crashes");
    own.write({
      "save.cjs": 'require("node:fs").writeFileSync("note", "text"); console.log("saved");',
      "verify.cjs": 'const fs = require("node:fs"); if (fs.readFileSync(0).length > 0) fs.readFileSync("note");',
    });
    expect(await own.expect("seedbed crash-check save.cjs --verify verify.cjs", 1)).toMatch(/LOST +create/);
  },
  coverage: async (project) => {
    const own = project.at("measured");
    own.write(PROJECT);
    const campaign = "seedbed campaign measured.scenario.mjs --seeds 1..2 --workers 1 --coverage --out out";
    expect(await own.expect(campaign)).toContain("code coverage of 8 files in 2 runs");
    const unexecuted = unexecutedIn(own.read("out/coverage/lcov.info"));
    for (const [file, lines] of Object.entries(unexecuted)) expect(lines, file).toEqual(markedGaps(file).never);
    expect(own.has("out/coverage/index.html")).toBe(true);
    const builtIn = await project.expect(
      "seedbed campaign lesson-stale-read --seed 1 --workers 1 --coverage --json; true",
    );
    expect(builtIn).toMatch(/"file": ".*seedbed\/dist\/systems\/lessons\//);
  },
  changed: async (project) => {
    const own = project.at("changed");
    own.write(PROJECT);
    const campaign = "git init -q && seedbed campaign measured.scenario.mjs --seeds 1..2 --workers 1 --changed";
    const output = await own.expect(campaign);
    expect(output).toContain(`src/shared.ts: ${markedGaps("src/shared.ts").never}\n`);
    expect(output).toContain(`src/late.mjs: ${markedGaps("src/late.mjs").never.join(" ")}\n`);
    expect(output).toContain("loaded by no scenario: src/orphan.ts");
  },
  entries: async (project) => {
    // Vitest 3 cannot be imported outside of a test run.
    const names = Object.keys(ENTRY_POINTS).filter((name) => name !== "seedbed/vitest");
    const imports = names.map((name) => `Object.keys(await import("${name}")).length > 0`);
    project.write({ "entries.mjs": `console.log([${imports.join()}].every(Boolean));` });
    expect(await project.expect("node entries.mjs")).toBe("true\n");
  },
  library: async (project) => {
    for (const shard of [1, 2])
      await project.expect(
        `seedbed campaign lesson-stale-read --seeds 13..14 --shard ${shard}/2 --no-shrink --workers 1 --out shard-${shard}; [ $? -le 1 ]`,
      );
    project.write({ "library.cjs": LIBRARY_PROGRAM });
    const { stdout, output } = await project.run("node library.cjs");
    expect(stdout, output).toBe("2 runs, exit 1, shrunk, explained\n");
    for (const page of ["merged/report.html", "smallest.html"]) expect(project.read(page)).toMatch(/^<!doctype html>/);
  },
  // The example of serve-etcd.md, on ports that no other etcd has.
  serveEtcd: async (project) => {
    const [client, peer] = [await stablePort(), await stablePort()].map((port) => `http://127.0.0.1:${port}`);
    const { text } = blocksOf(readPage("systems/etcd/docs/serve-etcd.md"))[0]!;
    const [start, ...commands] = text.trimEnd().split("\n");
    const server = start!.replace(/^npx | &.*/g, "");
    const ended = project.run(
      `echo $$ > pid; exec ${server} --listen-client-urls ${client} --listen-peer-urls ${peer}`,
    );
    try {
      await until("it is healthy", async () => (await fetch(`${client}/health`)).ok);
      const script = `export ETCDCTL_ENDPOINTS=${client} ETCDCTL_DIAL_TIMEOUT=60s ETCDCTL_COMMAND_TIMEOUT=60s; ${commands.join(" && ")}`;
      expect(await project.expect(script)).toBe("OK\ngreeting\nhello\n");
    } finally {
      await project.run("kill $(cat pid)");
    }
    expect([(await ended).code, project.has("default.etcd")]).toEqual([0, true]);
    expect(await project.expect("seedbed backup default.etcd --out saved.db", 0)).toContain("revision 2.");
  },
  rabbitmq: rabbitmqExample,
  strictServers: strictServersExample,
  lsm: async (project) => {
    project.write({
      "lsm.mjs": blocksOf(readPage("systems/lsm/docs/lsm.md")).find(({ info }) => info === "js lsm.mjs")!.text,
    });
    expect(await project.expect("node lsm.mjs")).toBe("order/2 tea\ntea 2\n");
    expect(await project.expect("node lsm.mjs")).toBe("order/2 tea\ntea 4\n");
  },
  ranges: async (project) => {
    const { text } = blocksOf(readPage("systems/ranges/docs/ranges.md")).find(({ info }) => info === "js store.mjs")!;
    const own = project.at("ranges");
    own.write({ "store.mjs": text.replace("7400", `${await stablePort()}`) });
    expect(await own.expect("node store.mjs")).toBe("true 100000 0 uploaded\n");
    expect(await own.expect("node store.mjs")).toBe("false 100000 1 uploaded\n");
  },
  transactions: async (project) => {
    const { text } = blocksOf(readPage("systems/transactions/docs/transactions.md")).find(
      ({ info }) => info === "js transfer.mjs",
    )!;
    const own = project.at("transactions");
    own.write({ "transfer.mjs": text.replace("7400", `${await stablePort()}`) });
    expect(await own.expect("node transfer.mjs")).toBe("account/ann 90\naccount/bob 10\n");
    expect(await own.expect("node transfer.mjs")).toBe("account/ann 80\naccount/bob 20\n");
    const locking = blocksOf(readPage("systems/transactions/docs/locks.md")).find(
      ({ info }) => info === "js withdraw.mjs",
    )!;
    own.write({ "withdraw.mjs": locking.text });
    expect(await own.expect("node withdraw.mjs")).toBe("70\n");
  },
  sql: async (project) => {
    const { text } = blocksOf(readPage("systems/sql/docs/sql.md")).find(({ info }) => info === "js stock.mjs")!;
    const own = project.at("sql");
    own.write({ "stock.mjs": text });
    expect(await own.expect("node stock.mjs")).toBe("7\n");
    expect(await own.expect("node stock.mjs")).toBe("4\n");
  },
  blink: async (project) => {
    const { text } = blocksOf(readPage("systems/blink/docs/blink.md")).find(({ info }) => info === "js blink.mjs")!;
    project.write({ "blink.mjs": text });
    expect(await project.expect("node blink.mjs")).toBe("fruit/apple 2\nfruit/pear 0\ntrue 3\n");
  },
  level: async (project) => {
    const { text } = blocksOf(readPage("systems/storage/docs/engines.md")).find(({ info }) => info === "js level.mjs")!;
    project.write({
      "lsm-level.mjs": text,
      "blink-level.mjs": text.replaceAll("LsmLevel", "BlinkLevel").replace("people", "others"),
    });
    expect(await project.expect("node lsm-level.mjs && node blink-level.mjs")).toBe("ada 1815\nada 1815\n");
  },
  serve: serveExample,
  serveRanges: serveRangesExample,
  serveSql: serveSqlExample,
  serveSupervisor: supervisorExample,
  gateway: gatewayExample,
  mariadb: mysqlExample,
  gatewayScenarios: async (project) => {
    const [command] = /seedbed campaign .*/.exec(readPage("systems/gateway/docs/gateway.md"))!;
    expect(await project.expect(`${command} --base acceptance --workers 1`)).toContain("held: 4 runs");
  },
  membershipAndBalancer: libraryExamples,
  replacingNodes: async (project) => {
    const blocks = blocksOf(readPage("docs/libraries/membership.md"));
    const textOf = (name: string): string => blocks.find(({ info }) => info.endsWith(name))!.text;
    project.write({ "discovery.mjs": textOf("discovery.mjs") });
    expect(await project.expect("node discovery.mjs")).toBe(textOf("discovery.txt"));
  },
  mysql: async (project) => {
    const { text } = blocksOf(readPage("systems/mysql/docs/mysql.md")).find(({ info }) => info === "js mysql.mjs")!;
    project.write({ "mysql.mjs": text });
    expect(await project.expect("node mysql.mjs")).toBe("db2 Ada refused\n");
  },
  supervisor: async (project) => {
    const { text } = blocksOf(readPage("systems/supervisor/docs/supervisor.md")).find(
      ({ info }) => info === "js supervisor.mjs",
    )!;
    project.write({ "supervisor.mjs": text });
    expect(await project.expect("node supervisor.mjs")).toBe("complete 2 3\n");
  },
  live: async (project) => {
    const { text } = blocksOf(readPage("docs/services/live.md")).find(({ info }) => info === "js register.target.mjs")!;
    project.write({ "register.target.mjs": text });
    const command = "seedbed live register.target.mjs --duration 6s --faults partition --seed 1 --out live-run";
    if (!canIsolate()) expect(await project.expect(command, 69)).toMatch(/no permission|need Linux/);
    else expect(await project.expect(command)).toMatch(/packets dropped.*held.*checked: linearizable, recovers/s);
  },
  lua: async (project) => {
    expect(await project.expect("npx --no-install seedbed run lua.scenario.mjs --seed 1")).toContain(":42");
  },
  aws: async (project) => {
    expect(await project.expect("seedbed run aws.scenario.mjs --seed 1")).toContain("the bucket has stored");
  },
  postgres: async (project) => {
    expect(await project.expect("seedbed run postgres.scenario.mjs --seed 1")).toContain("answer 42");
  },
  postgresEngine: async (project) => {
    const scenario = project.read("postgres.scenario.mjs").replace('engine: "pglite", ', "");
    project.write({ "engine.scenario.mjs": scenario });
    const input = "engine.scenario.mjs --seed 1 --set postgresEngine=seedbed";
    expect(await project.expect(`seedbed run ${input}`)).toContain("answer 42");
    expect(await project.expect(`seedbed campaign ${input} --workers 1`)).toContain("is Seedbed's SQL engine");
  },
  postgresFromWorkspaceRoot: async (project) => {
    const command = `seedbed run ${project.folder}/postgres.scenario.mjs --seed 1`;
    expect(await project.at("../..").expect(command)).toContain("answer 42");
  },
  services: async (project) => {
    const output = await project.expect("seedbed run signups.scenario.mjs --seed 1", 1);
    expect(output).toContain('the query returned {"name":"ada","count":2}');
  },
  builtInGuest: async (project) => {
    expect(await project.expect("seedbed campaign guest-redis --seed 1 --workers 1")).toContain("held: 1 run");
  },
  browserGuest: async (project) => {
    expect(await project.expect("seedbed run browser.scenario.mjs --seed 1")).toContain("stored 1 {}");
  },
  vitest: async (project) => {
    project.write({ "register.test.mjs": project.read("register.vitest.mjs") });
    expect(await project.expect("npx --no-install vitest run --no-file-parallelism register.test")).toContain(
      "3 passed",
    );
    project.write({ "mocked.test.mjs": project.read("mocked.vitest.mjs") });
    expect(await project.expect("npx --no-install vitest run mocked.test", 1)).toContain("which vi.mock replaces");
    await oneFileExample(project);
  },
  record: recordExample,
  mutate: async (project) => {
    const command =
      "seedbed mutate register.scenario.mjs --files register.scenario.mjs --only register.scenario.mjs:12 --seeds 1 --base a -j 1";
    expect(await project.expect(`${command} --min-score 50`)).toMatch(/killed by a check +[1-9]/);
  },
  dashboard: async (project) => {
    await project.expect("seedbed campaign register.scenario.mjs --seeds 1 --base acceptance --workers 1");
    expect(await project.expect(DASHBOARD)).toMatch(/register.*q: quit/s);
  },
  queue: async (project) => {
    const url = await startRedis(project);
    const [report] = await Promise.all([
      project.expect(`timeout 120 seedbed campaign register.scenario.mjs --seeds 1..3 --queue ${url}`),
      project.expect(`timeout 120 seedbed work --queue ${url} --workers 1`),
    ]);
    expect(report).toContain("held: 3 runs");
  },
};
