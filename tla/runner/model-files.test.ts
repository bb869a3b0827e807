/** Modules, configurations and JSON data as editors save them, and at their limits. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import { UsageError } from "../../runtime/command/errors.ts";
import { describeError } from "../errors.ts";
import { checkSpecification, TlaError } from "../index.ts";
import { DATA_NESTING_MAX, readDataFile } from "./data-file.ts";
import { CONFIG_BYTES_MAX, findModel, MODULE_BYTES_MAX, moduleLoader } from "./model-files.ts";
import { readScope } from "./scope.ts";

const root = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-tla-"));
afterAll(() => fs.rmSync(root, { recursive: true }));

type Files = Readonly<Record<string, string | Buffer>>;

function write(files: Files): string {
  const folder = fs.mkdtempSync(path.join(root, "model-"));
  for (const [name, content] of Object.entries(files)) fs.writeFileSync(path.join(folder, name), content);
  return folder;
}

/** The verdict and the number of states, or the message of the refusal. */
function outcome(files: Files, spec = "Trip", config?: string): string {
  const folder = write(files);
  try {
    const model = findModel({
      spec: path.join(folder, spec),
      config: config && path.join(folder, config),
      library: [],
    });
    const { verdict, distinct } = checkSpecification({
      spec: model.spec,
      config: model.config,
      load: moduleLoader(model),
      configName: path.basename(model.configFile),
      surroundings: { readText: (name) => readDataFile(path.join(folder, name)) },
    });
    return `${verdict} ${distinct}`;
  } catch (error) {
    if (error instanceof TlaError) return describeError(error);
    if (error instanceof UsageError) return error.message.replaceAll(`${folder}${path.sep}`, "");
    throw error;
  }
}

const moduleOf = (name: string, body: string): string => `---- MODULE ${name} ----\n${body}\n====\n`;
const latin1 = (text: string): Buffer => Buffer.from(text, "latin1");
const utf16 = (text: string): Buffer => Buffer.from(`\uFEFF${text}`, "utf16le");

const CLEAN = {
  "Trip.tla": moduleOf(
    "Trip",
    'EXTENDS Stops, Json\nVARIABLE at \\* où\nInit == /\\ at \\in Stops \\cup {Home, ndJsonDeserialize("more.json")[2]}\n        /\\ TRUE\nNext == UNCHANGED at',
  ),
  "Stops.tla": moduleOf("Stops", 'CONSTANT Stops\nHome == "Sète"'),
  "Trip.cfg": 'INIT Init \\* départ\nNEXT Next\nCONSTANT Stops = {"Séte", "Sête", "Sète"}\n',
  "more.json": '"a"\n"Sëte"\n',
};

test.each<[string, (text: string) => string | Buffer]>([
  ["UTF-8", (text) => text],
  ["UTF-8 with a byte order mark and CRLF", (text) => `\uFEFF${text.replaceAll("\n", "\r\n")}`],
  ["CR line endings", (text) => text.replaceAll("\n", "\r")],
  ["UTF-16LE", utf16],
  ["UTF-16BE", (text) => utf16(text).swap16()],
])("every file may be saved as %s", (_name, save) => {
  expect(outcome(Object.fromEntries(Object.entries(CLEAN).map(([name, text]) => [name, save(text)])))).toBe("held 4");
});

test.each(["Trip", "Trip.TLA"])("extensions may be in any letter case: %s", (spec) => {
  const { "Trip.tla": trip, "Stops.tla": stops, "Trip.cfg": config, ...rest } = CLEAN;
  expect(outcome({ "Trip.TLA": trip, "Stops.Tla": stops, "Trip.CFG": config, ...rest }, spec)).toBe("held 4");
});

const COUNTER = moduleOf("Trip", "EXTENDS Naturals\nCONSTANT N\nVARIABLE n\nSpec == n = 0 /\\ [][n' = (n + 1) % N]_n");
const section = (name: string, count: string): string =>
  `---- CONFIG ${name} ----\nSPECIFICATION Spec\nCONSTANT N ${count}\n====\n`;

test("the configuration may be a section of the module's file, and a .cfg file is preferred to it", () => {
  const files = { "Trip.tla": `${COUNTER}${section("Other", "= 9")}${section("Trip", "= 3")}a remark` };
  const both = { ...files, "Trip.cfg": "SPECIFICATION Spec CONSTANT N = 5" };
  expect([outcome(files), outcome(both), outcome(both, "Trip", "Trip.tla")]).toEqual(["held 3", "held 5", "held 3"]);
  expect(outcome({ "Trip.tla": utf16(files["Trip.tla"].replaceAll("\n", "\r\n")) })).toBe("held 3");
});

test("a wrong or missing section is refused, with the line of the file", () => {
  expect(outcome({ "Trip.tla": COUNTER + section("Trip", ": 3") })).toMatch(/^line 9, column 12 of .*Trip/);
  expect(outcome({ "Trip.tla": COUNTER }, "Trip", "Trip.tla")).toBe(
    '--config: Trip.tla has no line "---- CONFIG Trip ----".',
  );
});

test("a JSON number loses its fraction, as in TLC", () => {
  const trip = moduleOf("Trip", 'EXTENDS Integers, Json\nASSUME JsonDeserialize("a.json") = <<1, -2, 0>>');
  expect(outcome({ "Trip.tla": trip, "Trip.cfg": "", "a.json": "[1.9, -2.5, -0.5]" })).toBe("held 0");
});

const isCaseSensitive = !fs.existsSync(path.join(write({ probe: "" }), "PROBE"));

test.runIf(isCaseSensitive)("the named file is checked, and two other spellings are ambiguous", () => {
  const files = { "Trip.tla": moduleOf("Trip", "ASSUME TRUE"), "Trip.TLA": moduleOf("Trip", "ASSUME FALSE") };
  expect(outcome({ ...files, "Trip.cfg": "" }, "Trip.TLA")).toBe("failed 0");
  expect(outcome({ ...files, "Trip.CFG": "", "Trip.Cfg": "" })).toMatch(/^Trip.CFG and Trip.Cfg differ only in/);
});

test("Windows-1252 is allowed in comments and around the module", () => {
  const text = `Préface\n${moduleOf("Trip", "(* été *) ASSUME TRUE \\* ça")}modifié`;
  expect(outcome({ "Trip.tla": latin1(text), "Trip.cfg": latin1("\\* départ\n(* à *)") })).toBe("held 0");
});

test.each<[keyof typeof CLEAN, RegExp]>([
  ["Trip.cfg", /^line 3, column 19 of Trip.cfg: .* not UTF-8 \(0xe9\)/],
  ["Stops.tla", /^line 3, column 9 of module Stops: .* not UTF-8 \(0xe8\)/],
  ["more.json", /^more.json: line 2: .* not UTF-8/],
])("Windows-1252 in a string of %s is refused with the line", (name, message) => {
  expect(outcome({ ...CLEAN, [name]: latin1(CLEAN[name]) })).toMatch(message);
});

test("Windows-1252 in a name is refused with the line", () => {
  expect(outcome({ ...CLEAN, "Trip.cfg": latin1("\nINIT Début") })).toMatch(/^line 2, .* not UTF-8/);
});

test("a module header in a comment, and punctuation in strings, mean nothing in a configuration", () => {
  const config = 'CONSTANT S = {"}", ",", "-"} T = "["\n\\* for ---- MODULE Trip ----\n';
  expect(readScope(config, "Trip.cfg").constants).toEqual(['S = {"}", ",", "-"}', 'T = "["']);
});

test.each([
  ["Trip.tla", MODULE_BYTES_MAX],
  ["Stops.tla", MODULE_BYTES_MAX],
  ["Trip.cfg", CONFIG_BYTES_MAX],
])("%s is refused past its size limit", (name, bytesMax) => {
  expect(outcome({ ...CLEAN, [name]: Buffer.alloc(bytesMax + 1, " ") })).toContain(`${name} is larger than the limit`);
});

test("sets in a configuration may be nested 4,000 deep", () => {
  const nested = (depth: number): string => `CONSTANT S = ${"{".repeat(depth)}${"}".repeat(depth)}\n`;
  expect(readScope(nested(4000).repeat(2), "Deep.cfg").constants).toHaveLength(1);
  expect(() => readScope(nested(4001), "Deep.cfg")).toThrow("line 1, column 4014 of Deep.cfg: nested too deep");
});

test("JSON may be nested up to its limit; brackets in strings do not count", () => {
  const nested = (depth: number): string => `"\\"${"[".repeat(2000)}"\n${"[".repeat(depth)}${"]".repeat(depth)}`;
  const read = (depth: number) => readDataFile(path.join(write({ "a.json": nested(depth) }), "a.json"));
  expect(read(DATA_NESTING_MAX)).toBe(nested(DATA_NESTING_MAX));
  expect(() => read(DATA_NESTING_MAX + 1)).toThrow("line 2: nested deeper than 1000 levels");
});

test("nested brackets do not make the parser backtrack exponentially", () => {
  const text = moduleOf("Trip", `A == ${"{x \\in ".repeat(60)}S +${"}".repeat(60)}`);
  expect(outcome({ "Trip.tla": text, "Trip.cfg": "" })).toMatch(/^line 2, .* expected an expression/);
});
