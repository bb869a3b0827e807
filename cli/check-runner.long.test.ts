/** `seedbed check` with its child process: the same results as in one process, a full heap, and Ctrl-C. */
import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, afterEach, expect, it, vi } from "vitest";
import { SAMPLES } from "../checkers/formats/samples.fixture.ts";
import { type CommandResult, expectRefusal, told } from "../tests/broken/project.ts";
import { temporaryFolder } from "../tests/cli/seedbed.ts";
import { checkCommand } from "./commands/check.fixture.ts";
import { supervisedCheckCommand } from "./commands/check.ts";

const folder = temporaryFolder();
afterAll(() => fs.rmSync(folder, { recursive: true, force: true }));
afterEach(() => vi.unstubAllEnvs());

function save(name: string, content: string | Buffer): string {
  fs.writeFileSync(path.join(folder, name), content);
  return path.join(folder, name);
}

function check(
  files: readonly string[],
  command: typeof checkCommand | typeof supervisedCheckCommand = supervisedCheckCommand,
  model?: string,
): Promise<CommandResult> {
  return told(() => command({ files, model, option: [], json: true, quiet: false, verbose: false, color: false }));
}

const withoutTimes = (out: string): string => out.replace(/"wallMs": [\d.]+/g, "");
const stale = save("stale.edn", SAMPLES[2]!.text(1));

it("reports the same as a check in this process", async () => {
  const files = [save("ok.jsonl", SAMPLES[0]!.text(2)), stale, path.join(folder, "missing")];
  const [child, here] = [await check(files), await check(files, checkCommand)];
  expectRefusal(child, "missing cannot be read: ENOENT");
  expect(JSON.parse(child.out).totals).toEqual({ valid: 1, invalid: 1, unknown: 0, refused: 1 });
  expect(withoutTimes(child.out)).toBe(withoutTimes(here.out));
});

it("reports a file that fills the heap as unknown, and checks the next one", async () => {
  // The child would inherit the heap limit of this process, which comes before that of NODE_OPTIONS.
  process.execArgv = [];
  vi.stubEnv("NODE_OPTIONS", "--max-old-space-size=32");
  const large = save("large.edn", `{:type :ok, :f :read, :value [${"[] ".repeat(3_000_000)}]}`);
  const { code, out } = await check([large, save("ok.edn", SAMPLES[2]!.text(2))]);
  expect(JSON.parse(out).files).toMatchObject([
    { verdict: "unknown", reason: expect.stringMatching(/^out of memory.*\n.*--max-old-space-size/) },
    { verdict: "valid" },
  ]);
  expect(code).toBe(2);
});

it("ends with 130 at a signal, without waiting for the check", async () => {
  const others = process.listeners("SIGINT");
  const result = check([stale]);
  process.listeners("SIGINT").find((listener) => !others.includes(listener))!("SIGINT");
  expect(await result).toMatchObject({ code: 130, out: "" });
  expect(process.listeners("SIGINT")).toEqual(others);
});

it.each(SAMPLES)("reads $format as editors save it", async ({ model, text }) => {
  const marked = `\uFEFF${text(1).replaceAll("\n", "\r\n")}`;
  const utf16 = Buffer.from(marked, "utf16le");
  const forms = [text(1), marked, text(1).replaceAll("\n", "\r"), utf16, Buffer.from(utf16).swap16()];
  const outputs: string[] = [];
  for (const form of forms) outputs.push(withoutTimes((await check([save("H.TXT", form)], checkCommand, model)).out));
  expect(outputs[0]).toContain('"verdict": "invalid"');
  expect(new Set(outputs).size).toBe(1);
});

it("refuses a file that is too large, or has too many operations, before it parses it", async () => {
  const sparse = save("sparse.edn", "");
  fs.truncateSync(sparse, 2 ** 31 + 1);
  expectRefusal(await check([sparse], checkCommand), "larger than the limit of 2048 MiB");
  const many = save("many.txt", Buffer.alloc(13 * 5_000_001, "0 :invoke :r\n"));
  expectRefusal(await check([many], checkCommand), "many.txt: expected at most 5000000 operations");
});

it("checks a history against a model in a file", async () => {
  const source = `export const sum = { initial: () => [0], add: (s: number[], n: number) => void (s[0] += n), read: (s) => s[0] };
    export const idle = { ...sum, add() {} };
    export const broken = { ...sum, read: (s) => s.no.such };`;
  const model = save("models.mts", source);
  const entries = [
    ["invoke", "add", 2],
    ["ok", "add", 2],
    ["invoke", "read", "nil"],
    ["ok", "read", 2],
  ];
  const file = save(
    "sum.edn",
    entries.map(([type, f, it]) => `{:process 0 :type :${type} :f :${f} :value ${it}}\n`).join(""),
  );
  const said = async (suffix: string) => Object.values(await check([file], undefined, model + suffix)).join();
  expect(await said("#sum")).toContain('"verdict": "valid"');
  expect(await said("#idle")).toContain("read() returned 2, but the model returns 0");
  expect(await said("#broken")).toContain("model.read() threw TypeError");
  expect(await said("")).toContain("name one of the models");
});
