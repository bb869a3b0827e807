import { build } from "esbuild";
import { expect, test } from "vitest";
import { readPage, repository } from "../docs/pages.ts";
import { SOURCES } from "./sources.ts";
import { behavioursOf, behavioursOn, carrying, COMMON_CORRECTIONS, settingFor } from "../../sim/behaviours.ts";
import { behavioursInheritedFrom, libraryBehavioursOn } from "../../sim/library-behaviours.ts";

const BEHAVIOURS = Object.keys(behavioursOf({}));
const SETTINGS = [...new Set(BEHAVIOURS.flatMap((name) => Object.keys(settingFor(name))))];
const OTHERS = [...SOURCES].filter(([file]) => !/^sim\/(library-)?behaviours\.ts$/.test(file));
const ALL_ON = Object.fromEntries(SETTINGS.map((name) => [name, true]));

test("each behaviour has one setting, and only that setting switches it off", () => {
  expect(SETTINGS).toEqual(expect.arrayContaining(["isStrict", ...Object.keys(COMMON_CORRECTIONS)]));
  for (const behaviour of BEHAVIOURS) {
    const switches = SETTINGS.filter((name) => !behavioursOf({ ...ALL_ON, [name]: false })[behaviour]);
    expect([behaviour, switches]).toEqual([behaviour, Object.keys(settingFor(behaviour))]);
    expect(switches).toHaveLength(1);
  }
});

test("a host carries the record into its copies, and has the released property only in old repros", () => {
  const old = behavioursOf({ ...ALL_ON, hasFixes07: false, followsLinux: false });
  expect(behavioursOn({ ...carrying(old) })).toBe(old);
  expect(Object.entries(carrying(old))).toEqual([["hasFixes07", false]]);
  expect(Object.entries(carrying(behavioursOf(ALL_ON)))).toEqual([]);
});

test("a host without a record has every behaviour, unless its program sets the released property", () => {
  expect(behavioursOn({})).toEqual(behavioursOf(ALL_ON));
  expect(behavioursOn({ hasFixes07: false })).toMatchObject({ sealsJournals: false, followsRedis: true });
});

test("the libraries and nested hosts read the same switches as the simulator", () => {
  const names = Object.keys(libraryBehavioursOn({}));
  const records = [{}, ...SETTINGS.map((name) => carrying(behavioursOf({ ...ALL_ON, [name]: false })))];
  for (const host of records.flatMap((record) => [record, { ...record, hasFixes07: false }])) {
    for (const name of names) expect(libraryBehavioursOn(host)[name], name).toBe(behavioursOn(host)[name]);
    expect(behavioursOn(behavioursInheritedFrom(host))).toBe(behavioursOn(host));
  }
});

test.each(["raft", "membership", "crdt"])(
  "a production bundle of seedbed/%s has no table of releases",
  async (name) => {
    const options = { absWorkingDir: repository, bundle: true, platform: "node", format: "esm", write: false } as const;
    const { metafile } = await build({ ...options, entryPoints: [`systems/${name}/index.ts`], metafile: true });
    // The inputs include the files that tree shaking has emptied.
    const files = Object.keys(metafile.inputs);
    expect(files).toContain("sim/host.ts");
    expect(files).not.toContain("sim/behaviours.ts");
  },
);

test("no other source file reads a setting, and only deprecated members have the name of a release", () => {
  const reading = new RegExp(`settings\\??(\\.|\\[")(${SETTINGS.join("|")})\\b`);
  expect(OTHERS.filter(([, text]) => reading.test(text)).map(([file]) => file)).toEqual([]);
  const naming = OTHERS.filter(([, text]) => /hasFixes/.test(text.replace(/@deprecated.*\n.*/g, "")));
  expect(naming.map(([file]) => file)).toEqual(["sim/deprecated-fields.ts"]);
});

test("some code asks for each behaviour, and the manual lists each setting", () => {
  expect(BEHAVIOURS.filter((name) => !OTHERS.some(([, text]) => text.includes(name)))).toEqual([]);
  expect(SETTINGS.filter((name) => !readPage("docs/reference/editions.md").includes(`\`${name}\``))).toEqual([]);
});

test("only the record of editions reads a definition's edition", () => {
  const reading = OTHERS.filter(([, text]) => /\.edition\b|[{,] edition(,| }| =)/.test(text));
  // An application is no workload. It takes one edition, which sets only `hasStrictServers`.
  expect(reading.map(([file]) => file)).toEqual(["services/application.ts", "workloads/editions.ts"]);
});
