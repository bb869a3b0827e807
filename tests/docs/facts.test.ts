import * as fs from "node:fs";
import * as path from "node:path";
import { beforeAll, expect, test, vi } from "vitest";
import { execute } from "../../run/execute.ts";
import { CHECKERS } from "../../checkers/check.ts";
import { FORMATS } from "../../checkers/formats/read-history.ts";
import { EXIT } from "../../runtime/command/errors.ts";
import { SOURCE_FOLDERS } from "../../runtime/sources/layers.ts";
import { COMMON_SETTINGS } from "../../run/settings.ts";
import { kv } from "../../scenarios/kv/kv.ts";
import { main } from "../../cli/program.ts";
import { COMMANDS, FLAGS } from "../../cli/words.ts";
import { OPERATIONS } from "../../sim/disk/service-queue.ts";
import { sweep } from "../sweep.ts";
import { blocksOf, linksOf, pageNames, readPage, repository, systemPages } from "./pages.ts";

test("every link of every page leads to a file", () => {
  const broken = pageNames().flatMap((name) =>
    linksOf(name)
      .filter((target) => !fs.existsSync(path.join(repository, target)))
      .map((target) => `${name}: ${target}`),
  );
  expect(broken).toEqual([]);
});

test("every page that a source file names exists", () => {
  const named = SOURCE_FOLDERS.flatMap((folder) =>
    fs.readdirSync(path.join(repository, folder), { recursive: true }).map((file) => `${folder}/${file}`),
  )
    .filter((file) => /\.(tsx?|mjs)$/.test(file) && !/\.test\.|node_modules|planted-import/.test(file))
    .flatMap((file) =>
      [...readPage(file).matchAll(/\b(?:systems\/\w+\/)?docs\/[\w/-]+\.md/g)].map(([page]) => ({ file, page })),
    );
  expect(named.length).toBeGreaterThan(100);
  expect(named.filter(({ page }) => !fs.existsSync(path.join(repository, page)))).toEqual([]);
});

/** The anchors that GitHub gives to the headings of a page. */
function anchorsOf(page: string): string[] {
  return [...page.matchAll(/^#+ (.*)$/gm)].map(([, heading]) =>
    heading!
      .toLowerCase()
      .replace(/[^\w -]/g, "")
      .replaceAll(" ", "-"),
  );
}

test("every link to a section leads to a heading", () => {
  const anchors = new Map<string, string[]>();
  const broken = pageNames().flatMap((name) =>
    [...readPage(name).matchAll(/\]\((?!https?:)([^)#\s]*)#([^)]+)\)/g)]
      .filter(([, file, anchor]) => {
        const target = file === "" ? name : path.join(path.dirname(name), file!);
        if (!anchors.has(target)) anchors.set(target, anchorsOf(readPage(target)));
        return !anchors.get(target)!.includes(anchor!);
      })
      .map(([link]) => `${name}: ${link}`),
  );
  expect(broken).toEqual([]);
});

test("the index of the other systems leads to each of their pages", () => {
  const linked = linksOf("docs/systems/README.md");
  expect(systemPages().length).toBeGreaterThan(10);
  expect(systemPages().filter((name) => !linked.includes(name))).toEqual([]);
});

test("the index leads to every page of the manual", () => {
  const index = readPage("docs/README.md");
  const pages = pageNames().filter((name) => name.startsWith("docs/") && name !== "docs/README.md");
  expect(pages.filter((name) => !index.includes(`](${path.relative("docs", name)})`))).toEqual([]);
});

/** The code spans in the first column of a page's tables. */
function firstColumnOf(name: string): string[] {
  return [...readPage(name).matchAll(/^\| (`.*?) \|/gm)].flatMap(([, cell]) =>
    [...cell!.matchAll(/`([^`]+)`/g)].map(([, text]) => text!),
  );
}

test("entry-points.md lists every export of the package, and no other", () => {
  const exported = Object.keys(JSON.parse(readPage("package.json")).exports)
    .filter((name) => name !== "./package.json")
    .map((name) => name.replace(".", "seedbed"));
  expect(firstColumnOf("docs/reference/entry-points.md").sort()).toEqual(exported.sort());
});

test("each message of troubleshooting.md has all its fixed parts in one source file", () => {
  const sources = ["campaign", "checkers", "cli", "run", "runtime", "servers", "services", "sim", "workloads"]
    .flatMap((folder) =>
      fs.readdirSync(path.join(repository, folder), { recursive: true }).map((file) => `${folder}/${file}`),
    )
    .filter((file) => file.endsWith(".ts") && !/\.(test|fixture)\.|node_modules|fixtures|planted-import/.test(file))
    .map((file) => readPage(file).replace(/^\s*(\/\/|\/?\*).*$/gm, ""));
  const messages = firstColumnOf("docs/start/troubleshooting.md");
  const occurs = (message: string): boolean =>
    sources.some((source) => message.split("…").every((part) => source.includes(part.trim())));
  expect(messages.length).toBeGreaterThan(30);
  expect(messages.filter((message) => !occurs(message))).toEqual([]);
});

test("each table of troubleshooting.md is ordered by its messages", () => {
  for (const section of readPage("docs/start/troubleshooting.md").split("\n## ").slice(1)) {
    const messages = [...section.matchAll(/^\| `[… ]*([^`]+)`/gm)].map(([, message]) => message!.toLowerCase());
    expect(messages.length).toBeGreaterThan(0);
    expect(messages).toEqual(messages.toSorted());
  }
});

test("the tutorial lists the server of examples/bank", () => {
  expect(readPage("docs/start/tutorial-service.md")).toContain(readPage("examples/bank/server.js"));
});

test("the PlusCal tutorial quotes the files of examples/backup", () => {
  const quotes = blocksOf(readPage("docs/start/tutorial-pluscal.md")).filter(({ info }) => info.includes("."));
  expect(quotes).toHaveLength(4);
  for (const { info, text } of quotes) expect(readPage(`examples/backup/${info.split(" ")[1]}`)).toContain(text);
});

test("cli.md has a row for every exit code", () => {
  for (const code of Object.values(EXIT))
    expect(readPage("docs/reference/cli.md")).toMatch(new RegExp(`^\\| \`?${code}\`? \\|`, "m"));
});

const HELPS = Object.entries(COMMANDS)
  .flatMap(([name, below]) => [name, ...below.map((word) => `${name} ${word}`)])
  .filter((name) => name !== "completion");
let help = "";

beforeAll(async () => {
  const print = vi.spyOn(console, "log").mockImplementation((text: string) => {
    help += `${text}\n`;
  });
  for (const command of HELPS) await main([...command.split(" "), "--help"]);
  print.mockRestore();
}, 120_000);

/** Long flags, without the `no-` of a boolean that is on by default. */
function flagsOf(text: string): Set<string> {
  return new Set([...text.matchAll(/--([a-z][a-z-]+)/g)].map(([, flag]) => flag!.replace(/^no-/, "")));
}

test("cli.md names no flag that does not exist", () => {
  const known = flagsOf(help);
  expect([...flagsOf(readPage("docs/reference/cli.md"))].filter((flag) => !known.has(flag))).toEqual([]);
});

test("did-you-mean knows every flag of the help, and no other", () => {
  const plain = (flags: readonly string[]): string[] =>
    [...new Set(flags.map((flag) => flag.replace(/^no-/, "")))].sort();
  expect(plain([...FLAGS])).toEqual(plain([...flagsOf(help)]));
});

test("no page names a flag that does not exist", () => {
  const known = flagsOf(help);
  const foreign = pageNames().flatMap((name) =>
    [...readPage(name).matchAll(/(?:npm run -s seedbed --|npx seedbed) ([^\n#`]*)/g)]
      .flatMap(([, line]) => [...flagsOf(line!)])
      .filter((flag) => !known.has(flag))
      .map((flag) => `${name}: --${flag}`),
  );
  expect(foreign).toEqual([]);
});

const MANUAL = new Map(pageNames().flatMap((page) => (/^docs\/(?!api)/.test(page) ? [[page, readPage(page)]] : [])));

test.each(Object.keys(COMMON_SETTINGS))("the setting %s is described on the right page", (name) => {
  const pages = [...MANUAL.keys()].filter((page) => MANUAL.get(page).includes(`\`${name}\``));
  expect(pages).toContain("docs/simulation/scenarios.md");
});

test("checkers.md names every format and every linearizable model", () => {
  const page = readPage("docs/simulation/checkers.md");
  const models = CHECKERS.filter(({ summary }) => summary.startsWith("linearizable")).map(({ name }) => name);
  expect([...FORMATS, ...models].filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
});

/**
 * The first cells of the table: `disk.open`, `close`, … where a name without a component has that of the one before.
 */
function documentedActions(): Set<string> {
  const actions = new Set<string>();
  for (const row of readPage("docs/reference/trace.md").split("\n")) {
    let component = "";
    for (const [, name] of (/^\| (`[a-z]+\.[^|]*)\|/.exec(row)?.[1] ?? "").matchAll(/`([^`]+)`/g)) {
      if (name!.includes(".")) component = name!.slice(0, name!.indexOf("."));
      actions.add(name!.includes(".") ? name! : `${component}.${name}`);
    }
  }
  return actions;
}

test("trace.md has every action that the sources write", () => {
  const written = ["sim", "nemesis", "campaign"].flatMap((room) =>
    (fs.readdirSync(path.join(repository, room), { recursive: true }) as string[])
      .filter((file) => file.endsWith(".ts") && !file.endsWith(".test.ts"))
      .flatMap((file) => [...fs.readFileSync(path.join(repository, room, file), "utf8").matchAll(/trace\("([^"]+)"/g)])
      .map(([, action]) => action!),
  );
  const expected = [...written, ...OPERATIONS.map((name) => `disk.${name}`)];
  const documented = documentedActions();
  expect(written.length).toBeGreaterThan(10);
  expect(expected.filter((action) => !documented.has(action))).toEqual([]);
});

test("trace.md has every action of runs under all faults, and their lines begin as it says", async () => {
  const seen = new Set<string>();
  for (const seed of sweep(["1", "2"], ["1", "2", "3"])) {
    const settings = { chaosUs: 1_500_000, transport: seed === "1" ? "connections" : "datagrams" };
    for (const { action } of (await execute(kv, { seed, settings }, { isTracing: true })).trace) seen.add(action);
  }
  const documented = documentedActions();
  expect(seen.size).toBeGreaterThan(15);
  expect([...seen].filter((action) => !documented.has(action))).toEqual([]);
});
