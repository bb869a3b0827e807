/** The installed organizer: its screen in tmux, its commands, sync between processes, and cmark-gfm as a second reader. */
import { execFileSync } from "node:child_process";
import fc from "fast-check";
import { afterAll, beforeAll, expect, test } from "vitest";
import { readMarkdown, writeMarkdown } from "../../systems/organizer/node/markdown.ts";
import { OUTLINES } from "../../systems/organizer/node/outlines.fixture.ts";
import { blocksOf, readPage } from "../docs/pages.ts";
import { Project } from "./project.ts";
import { stablePort } from "../ports.ts";

const WAIT = { timeout: 60_000, interval: 50 };
const TMUX = "tmux -u -f /dev/null -S tmux.socket";

const project = Project.create();
beforeAll(() => project.addSeedbed());
afterAll(async () => {
  await project.run(`${TMUX} kill-server`);
  project.remove();
});

const organize = (words: string, code = 0): Promise<string> => project.expect(`seedbed organize ${words}`, code);

/** Starts the screen in a terminal of its own. Afterwards the terminal shows the exit code and whether its modes are back. */
async function start(name: string, words: string, variables = "NO_COLOR=") {
  const program = `${variables} sh -c 'echo $$ > ${name}.pid; exec seedbed organize ${words}'`;
  const modes = '[ "$(stty -g)" = "$before" ] && echo restored';
  project.write({ [`${name}.sh`]: `before=$(stty -g); ${program}; code=$?; echo "exit $code $(${modes})"; sleep 600` });
  await project.expect(`${TMUX} new-session -d -s ${name} -x 80 -y 24 sh ${name}.sh`);
  const tmux = (command: string, more = ""): Promise<string> =>
    project.expect(`${TMUX} ${command} -t ${name}: ${more}`);
  const shows = (text: string | RegExp) => expect.poll(() => tmux("capture-pane -p"), WAIT).toMatch(text);
  await shows(" Notes");
  return {
    tmux,
    shows,
    /** Sends keys by tmux's names, and waits for their effect. */
    press: (keys: string, effect: string | RegExp) => tmux("send-keys", keys).then(() => shows(effect)),
    signal: (signal: string) => project.expect(`kill -${signal} $(cat ${name}.pid)`),
  };
}

test("a day's use, from an empty directory to a kill", async () => {
  const { tmux, shows, press, signal } = await start("day", "day");
  await press(
    "Enter Work Enter Tab 'Write the report' Enter '会議の準備 🎉' Enter BTab Home_ Escape",
    /saved[\s\S]*> • Home_/,
  );
  await press("e BSpace Enter k k 3 D 2020-01-31 Enter", "[ ] Write the report #prio=3 #due=2020-01-31 (overdue)");
  await press("J", /会議の準備 🎉\n> +• \[ \] Write/);
  await press("m G L m m", "Home [→ Write the report");
  await press("Enter 'query: is:open due:7d' Enter 'plot: done' Escape", /→ \[ \] Write the report[\s\S]*nothing from/);
  await press("n x", /\[x\] Write the report[\s\S]*no match[\s\S]*1│ +█/);
  await press("g Space", /> ▸ Work\n +• Home/);
  await press("/ 会議", /Search.*\n> → 会議の準備 🎉 {2}in Work\n\n/);
  await press("Enter Enter d", /Deleted/);
  await press("u g f", /Notes › Work.*\n> • 会議/);
  await press("v", / Work ─┬>会議の準備 🎉\n {7}└ \[x\] Write/);
  await press("v '?'", "propose the next task");
  await press("Space", "> • 会議");

  project.write({ pasted: "* dq\n\t* \u001b]0;title\u0007 $(touch run)\n" });
  await project.expect(`${TMUX} load-buffer pasted`);
  await tmux("paste-buffer -p");
  await shows(/> ▾ dq\n +• \\u001b\]0;title\\u0007 \$\(touch run\)/);
  await press("Escape", /^ Notes +saved/);
  const id = (await organize("add '日本語のとても長いメモがここにあります' --task -d day")).trim();
  await organize(`done ${id.slice(0, 6)} -d day`);
  await tmux("resize-window", "-x 30 -y 30");
  await shows(/^ Notes {18}saved\n[\s\S]*\[x\] 日本語のとても長いメ…\n/);
  expect(await tmux("capture-pane -p -e")).toContain("\u001b[7m");
  expect(await organize("sync --peer 1 -d day", 69)).toContain("is in use by process");

  await press("g Space", /saved\n> ▸ Work/);
  await press("G Enter last Escape", /saved[\s\S]*last/);
  const before = await organize("list -d day");
  await signal("KILL");
  await shows("exit 137");
  expect(await organize("list -d day")).toBe(before);
  expect(project.has("run")).toBe(false);

  const again = await start("evening", "day", "NO_COLOR=1");
  await again.shows("> ▸ Work");
  expect(await again.tmux("capture-pane -p -e")).not.toContain("\u001b");
  await again.press("Enter unfinished", /editing[\s\S]*unfinished/);
  await again.signal("TERM");
  await again.shows("exit 0 restored");
  expect(await again.tmux("display-message -p", "'#{alternate_on} #{cursor_flag} #{wrap_flag}'")).toBe("0 1 1\n");

  const night = await start("night", "day");
  await night.press("Enter 'hung up'", /editing[\s\S]*hung up/);
  await night.tmux("kill-session");
  await expect.poll(() => organize("export -d day"), WAIT).toContain("- hung up\n- unfinished\n");
});

test("an uncaught error restores the terminal before it is printed", async () => {
  project.write({ "fail.cjs": 'process.on("SIGUSR2", () => { throw new Error("planted"); });' });
  const { shows, signal } = await start("crash", "crash", "NODE_OPTIONS='-r ./fail.cjs'");
  await signal("USR2");
  await shows(/planted[\s\S]*exit [1-9]\d* restored/);
});

test("a copied directory and a new one edit offline, connect and converge", async () => {
  const [key, other] = ["9f3c71e0b58a2d46c1f7083be69d5a24", "4b8e02d7a61f93c5e7204a9d1c86f35b"];
  project.write({ "plan.md": "- buy milk today\n- x\n- y\n- old\n", key, other });
  await organize("import plan.md -d desk");
  await project.expect("cp -r desk lap");
  const port = await stablePort();
  const peer = `--peer ${port} --cluster-key-file key`;
  const lap = await start("lap", `lap ${peer}`);
  await lap.press(
    "e ' #shop' Enter j j Tab G e ' but needed' Enter",
    /saved · offline[\s\S]*#shop\n +▾ x\n +• y\n> • old but needed/,
  );
  const offline = await start("offline", "desk");
  await offline.press("e C-w tomorrow Enter j m j P G d", /saved\n +• buy milk tomorrow\n +▾ y\n> +• x\n\n/);
  await offline.press("q", "exit 0 restored");

  const desk = await start("desk", `desk --listen ${port} --cluster-key-file key`);
  for (const { shows } of [desk, lap])
    await shows(/saved · synced with 1[\s\S]*milk (tomorrow #shop|#shop tomorrow)[\s\S]*changed elsewhere: 1/);
  await desk.press("T", "old but needed (changed after its deletion)");
  await desk.press("r", "Notes");
  await lap.shows("old but needed");

  await organize("add 'from the phone' -d phone");
  expect(await organize(`sync --peer ${port} --cluster-key-file other -d phone`, 69)).toContain("Cannot sync");
  expect(await organize(`sync --peer ${port} -d phone`, 69)).toContain("Cannot sync");
  await organize(`sync ${peer} -d phone`);
  await lap.shows("from the phone");
  const lists = [await organize("list -d desk"), await organize("list -d lap"), await organize("list -d phone")];
  expect(new Set(lists).size).toBe(1);
  expect(lists[0]).toMatch(/ {2}x\n\w+ {4}y\n| {2}y\n\w+ {4}x\n/);
  for (const { press } of [desk, lap]) await press("q", "exit 0 restored");
});

test("commands run at the same time, round-trip, and refuse bad input", async () => {
  const directory = `-d ${"long".repeat(30)}`;
  await Promise.all(["one", "-- '-2 degrees'", "007", "-- help"].map((text) => organize(`add ${directory} ${text}`)));
  const markdown = await organize(`export ${directory}`);
  expect(markdown.split("\n").sort()).toEqual(["", "- -2 degrees", "- 007", "- help", "- one"]);
  await project.expect(
    `seedbed organize export --format json ${directory} > all.json && seedbed organize import all.json -d copy`,
  );
  project.write({ "long.md": `- fits\n- ${"x".repeat(10_001)}\n` });
  expect(await organize("import long.md -d copy", 64)).toContain("at most 10000 characters");
  expect(await organize("export -d copy")).toBe(markdown);
  expect(await organize("list -d copy -- '-e -p'")).toMatch(/^\w{10} {2}007\n$/);
  expect(await organize("copy", 64)).toContain("needs a terminal");
  expect(await organize("lst", 64)).toContain("Did you mean organize list?");
  expect(await organize("list -d missing", 64)).toContain("There are no notes");
  expect(await organize("add x -d node_modules", 69)).toContain("holds other files");
  expect(await organize("sync --listen 0.0.0.0:7400 -d copy", 64)).toContain("needs --cluster-key-file");
});

test("the library example of the manual runs", async () => {
  project.write({
    "notes.mjs": blocksOf(readPage("systems/organizer/docs/organizer.md")).find(({ info }) => info === "js notes.mjs")!
      .text,
  });
  expect(await project.expect("node notes.mjs")).toBe("0 Trip to Lisbon note\n1 Book flights open\n");
});

function cmark(markdown: string): string {
  return execFileSync("cmark-gfm", ["-e", "tasklist", "-e", "table", "-t", "xml"], {
    input: markdown,
    encoding: "utf8",
  });
}

/** The depth and the state of each list item, as cmark-gfm reads them. */
function itemsOf(markdown: string): string[] {
  return [...cmark(markdown).matchAll(/^( +)<(?:item|tasklist completed="(\w+)")/gm)].map(
    ([, indent, isDone]) =>
      `${indent!.length / 4 - 1} ${isDone === undefined ? "note" : isDone === "true" ? 0 : "open"}`,
  );
}

test("cmark-gfm reads an export as the same tree of tasks", () => {
  const visits = fc.sample(OUTLINES, { seed: 1, numRuns: 300 }).flat();
  const markdown = writeMarkdown(visits);
  expect(itemsOf(markdown)).toEqual(visits.map(({ depth, note }) => `${depth} ${note.status}`));
  expect(cmark(markdown)).not.toMatch(/<(heading|block_quote|thematic_break|table)\b/);
});

test("outlines in any style import as cmark-gfm reads them", () => {
  const style = fc.tuple(
    fc.constantFrom("-", "*", "+", "1.", "1)"),
    fc.constantFrom("\t", "    ", "   "),
    fc.constantFrom("\n", "\r\n", "\n\n"),
  );
  const property = fc.property(OUTLINES, style, (visits, [bullet, indent, end]) => {
    const box = { note: "", open: "[ ] ", 0: "[x] " };
    const text = visits
      .map(({ depth, note }, i) => `${indent.repeat(depth)}${bullet} ${box[note.status]}word ${i}${end}`)
      .join("");
    expect(readMarkdown(text).map(({ depth, status }) => `${depth} ${status}`)).toEqual(itemsOf(text));
  });
  fc.assert(property, { seed: 1, numRuns: 60 });
});
