/** `try --start`, and the scenarios that it writes. These tests mostly wait, so they run at the same time. */
import { once } from "node:events";
import * as fs from "node:fs";
import * as net from "node:net";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { exampleFiles, readPage } from "../docs/pages.ts";
import { Project } from "./project.ts";

const START = "--server redis --start 'node counter.cjs'";
const CAMPAIGN = `SEEDBED_POSTGRES_BIN=${process.env["SEEDBED_POSTGRES_BIN"] ?? ""} seedbed campaign app.scenario.mjs -j 1`;
const PATIENT = { timeout: 200_000, interval: 200 };

const project = Project.create();
beforeAll(() => project.addSeedbed("services"));
afterAll(() => project.remove());

/** The budget is large, so that a busy machine covers the same. */
function application(name, files, step, fields) {
  const folder = project.at(name);
  const times = { budget: "5m", startup: "5m", recovery: "1s", settle: "200ms" };
  const definition = JSON.stringify({ name: "app", flows: ["app.flows.json"], ...times, ...fields });
  folder.write({
    ...files,
    "app.flows.json": JSON.stringify({ format: 1, flows: [{ name: "main", steps: [step] }] }),
    "app.scenario.mjs": `import { processes } from "seedbed/services";\nexport default processes(${definition});`,
  });
  return folder;
}

function counter(name, mode, fields = {}) {
  const files = { "counter.cjs": readPage("tests/acceptance/episodes/counter.cjs"), "mode.txt": mode };
  return application(
    name,
    files,
    { request: "POST /hits" },
    { start: ["node counter.cjs"], servers: ["redis"], ...fields },
  );
}

/** Returns the prefix for a command whose bubblewrap fails if its arguments match. */
async function failingBubblewrap(folder, pattern) {
  const real = (await folder.expect("command -v bwrap")).trim();
  folder.write({
    "tools/bwrap": `#!/bin/sh\ncase "$*" in ${pattern}) echo denied >&2; exit 1;; esac\nexec ${real} "$@"`,
  });
  return 'chmod +x tools/bwrap; PATH="$PWD/tools:$PATH"';
}

const SERVER = { start: ["node server.js"], servers: ["postgres"] };
const EXAMPLES = {
  invoices: {
    step: { request: "POST /invoices", body: { order: "$id" } },
    fields: { start: ["node api.js", "node worker.js"], servers: ["redis"], recovery: "8s", settle: "1s" },
    check: "acknowledged-survives",
    fix: ["worker.js", /rpush\(.*\)/, 'multi().lrem("issued", 0, data.order).$&.exec()'],
  },
  bank: {
    step: { request: "POST /accounts/1/deposits", body: { amount: 5 } },
    fields: { ...SERVER, prepare: ["psql -f schema.sql"] },
    check: "as-if-serial",
    fix: ["server.js", ".first()", ".forUpdate().first()"],
  },
  shop: {
    step: { request: "POST /orders", body: { productId: 1, quantity: 1 } },
    fields: SERVER,
    check: "all-or-nothing",
    fix: ["server.js", "order(db, { productId, quantity })", "db.transaction((trx) => order(trx, req.body))"],
  },
};

describe.concurrent("real processes", () => {
  const cases = Object.keys(EXAMPLES).flatMap((name) => [false, true].map((isFixed) => ({ name, isFixed })));
  test.each(cases)("$name has the findings of its simulation (corrected: $isFixed)", async ({ name, isFixed }) => {
    const { step, fields, check, fix } = EXAMPLES[name];
    const folder = application(`${name}-${isFixed}`, exampleFiles(name), step, fields);
    const edit = (file, text, by) => folder.write({ [file]: folder.read(file).replace(text, by) });
    if (name === "invoices") edit("worker.js", "connection: redis", "$&, lockDuration: 2000, stalledInterval: 250");
    if (isFixed) edit(...fix);
    const output = await folder.expect(CAMPAIGN, isFixed ? 0 : 1);
    expect(output.match(/(?<=accept: \[")[\w-]+/g), output).toEqual(isFixed ? null : [check]);
    expect(output).not.toMatch(/digest|events\/s|virtual/);
  });

  test("try finds a race in a recording, and a replay has three outcomes", async () => {
    const folder = counter("with spaces", "racy");
    const request = `curl -sf --noproxy "*" -d kennwort=geheim4711 "$BASE_URL/hits"`;
    await folder.expect(`rm app.*; seedbed record ${START} -- sh -c '${request}'`);
    const output = await folder.expect(`seedbed try ${START} --env KEY=geheim0815 --budget 5m --workers 1`, 1);
    await folder.expect("grep geheim *.mjs *.json", 1);
    const [, repro] = /as-if-serial: .*?seedbed replay (\S+)/s.exec(output);
    const { code, stdout } = await folder.run(`seedbed replay ${repro} --times 2 --json`);
    expect([code, JSON.parse(stdout).replays]).toEqual([1, { times: 2, recurred: 2, failed: 2, unreached: 0 }]);
    folder.write({ "mode.txt": "serial" });
    expect(await folder.expect(`seedbed replay ${repro} --times 1`, 2)).toContain("not reached in 1 of 1");
    folder.write({ "mode.txt": "atomic" });
    expect(await folder.expect(`seedbed replay ${repro} --times 1`)).toContain("reached, with no failure");
    for (const command of ["list", "run"])
      expect(await folder.expect(`seedbed ${command} *.scenario.mjs`, 64)).toContain("needs a simulation");
    const missing = await folder.expect(`rm -r .seedbed/secrets; SEEDBED_SECRET_KEY=a seedbed replay ${repro}`, 64);
    expect(missing).toContain("needs SEEDBED_SECRET_KENNWORT in the environment");
  });

  test("a handler that computes for 500 ms still races", async () => {
    expect(await counter("slow", "slow").expect(CAMPAIGN, 1)).toContain("POST /hits twice at once");
  });

  test("a server that handles one request at a time does not pass", async () => {
    expect(await counter("serial", "serial").expect(CAMPAIGN, 2)).toMatch(/untested .*released by timeout/);
  });

  test("a run ends at --run-timeout, and is unknown", async () => {
    const folder = counter("hangs", "racy", { start: ["sleep 900"] });
    expect(await folder.expect(`${CAMPAIGN} --run-timeout 200ms`, 2)).toContain("the run did not end within 2s");
  });

  test("a write that a handler sends only sometimes is listed", async () => {
    const { output } = await counter("sometimes", "sometimes").run(CAMPAIGN);
    expect(output).toMatch(/only sometimes, such as|suspension was not reached/);
  });

  test("a wait for a lock in MariaDB is no timeout", async () => {
    const prepare = ["mysql app -e 'CREATE TABLE counter (id int PRIMARY KEY, n int); INSERT counter VALUES (1, 0)'"];
    const folder = counter("locked", "locked", { servers: ["mysql"], prepare, env: { MYSQL: "1" } });
    expect(await folder.expect(CAMPAIGN)).toContain("write routes: 1 of 1 tested");
  });

  test.each(["overlay", "copy"])(
    "a destructive --prepare reaches no decoy from its %s, and its failure is shown",
    async (name) => {
      const [repository, folder] = [project.at(name), project.at(`${name}/app`)];
      repository.write({ ".git/HEAD": "", data: "kept", "app/data": "kept" });
      const places = [{ host: "127.0.0.1", port: 0 }, `${folder.folder}/socket`, `${repository.folder}/bound`];
      const decoys = places.map((at) =>
        net
          .createServer((socket) => socket.destroy())
          .listen(at)
          .unref(),
      );
      await Promise.all(decoys.map((each) => once(each, "listening")));
      // Like that of a container, this socket is not in the kernel's list.
      fs.renameSync(places[2], `${repository.folder}/socket`);
      folder.write({
        "connect.cjs": `for (const at of [${decoys[0].address().port}, "socket", "../socket"])
        require("net").connect(at).on("error", () => console.log("out of reach"));`,
      });
      const prefix = name === "copy" ? await failingBubblewrap(folder, "*--overlay*") : "";
      const prepare = "rm data && node connect.cjs; rm ../data; exit 3";
      const output = await folder.expect(`${prefix} seedbed try ${START} --prepare '${prepare}'`, 64);
      for (const each of decoys) each.close();
      expect(output).toMatch(/exited with code 3\.\nIt printed:\n( {2}out of reach\n){3}.*next: /s);
      expect([folder.read("data"), repository.read("data")]).toEqual(["kept", "kept"]);
    },
  );

  test("a failed start shows its first error, and the variables that Seedbed has set", async () => {
    const start = "echo Error: first; seq 20000; echo Error: last; exit 1";
    const output = await counter("noisy", "racy").expect(`rm app.*; seedbed try --server redis --start '${start}'`, 64);
    expect(output).toMatch(/printed:\n {2}Error: first\n.*Error: last\n.*REDIS_URL=redis:.*--env NAME=value/s);
  });

  test.each(["SIGINT", "SIGKILL"])("no process or folder remains after %s", async (signal) => {
    const [folder, scratch] = [project.at(signal), fs.mkdtempSync("/tmp/seedbed-")];
    // Sandboxes, the server and the program's daemon all have this folder in their arguments.
    const processes = async () => (await folder.run("cat /proc/[0-9]*/cmdline")).stdout;
    const start = `setsid sh -c "sleep 900; :" ${scratch}/$((6 * 7)) & sleep 900`;
    const ended = folder.run(`echo $$ > pid; TMPDIR=${scratch} exec seedbed try --server redis --start '${start}'`);
    await vi.waitUntil(async () => (await processes()).includes(`${scratch}/42`), PATIENT);
    expect(fs.readdirSync(scratch)).not.toEqual([]);
    process.kill(Number(folder.read("pid")), signal);
    expect((await ended).code).toBe(signal === "SIGINT" ? 130 : null);
    await vi.waitUntil(async () => !(await processes()).includes(scratch), PATIENT);
    expect(fs.readdirSync(scratch)).toEqual([]);
    fs.rmdirSync(scratch);
  });

  test("without namespaces, no command runs", async () => {
    const folder = project.at("refused");
    const withoutBubblewrap = `mkdir only; ln -s "$(command -v node)" only; PATH="$PWD/only:../node_modules/.bin"`;
    for (const prefix of [withoutBubblewrap, await failingBubblewrap(folder, "*")])
      expect(await folder.expect(`${prefix} seedbed try --start x --prepare ": > $PWD/ran"`, 64)).toContain(
        "has run none",
      );
    expect(folder.has("ran")).toBe(false);
  });
});
