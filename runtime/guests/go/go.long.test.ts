import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { Control } from "../../../sim/control.ts";
import type { Program } from "../../../sim/host.ts";
import { withNodeEngine } from "../../engine.ts";
import { UsageError } from "../../errors.ts";
import { UNDECIDED } from "../../undecided.ts";
import { hasGo } from "./go.fixture.ts";
import { type GoOptions, go } from "./go.ts";
import { loadGo } from "./module.ts";
import { startGo } from "./process.ts";
import { build } from "./build/build.ts";
import { toolchainFor } from "./toolchain.ts";

const PROBE = path.join(import.meta.dirname, "fixtures", "probe");
const HOUR_US = 3_600_000_000;
const MAIN = "package main\nfunc main() {}\n";
const root = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-go-")));
afterAll(() => fs.rmSync(root, { recursive: true, force: true }));

const probe = (command: string, options: GoOptions = { isScript: true }): Program =>
  go("./fixtures/probe", { argv: [command], ...options });

type Script = (control: Control) => Promise<unknown>;

/** Runs the programs on n1, n2, …, each until it exits. */
function play(programs: Program[], seed = "go", script: Script = (control) => control.run(2 * HOUR_US)) {
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed, engine });
    const undecided: unknown[] = [];
    control.world.onObservation(UNDECIDED, (_host, _boot, record) => undecided.push(record));
    for (const [i, program] of programs.entries()) {
      control.addHost({
        name: `n${i + 1}`,
        program: (host) => (host.boot.incarnation > 1 ? undefined : program(host)),
      });
      control.boot(`n${i + 1}`, true);
    }
    await script(control);
    const { prints, properties, digest } = control.world;
    const errors = [...properties.uncaught.map(({ error }) => error), ...properties.violations.map((v) => v.details)];
    const notes = [...properties.denials.values()].map(({ what }) => what);
    return { lines: prints.map(({ text }) => text), errors, notes, undecided, digest: digest.hex() };
  });
}

function folderWith(files: { readonly [name: string]: string | Uint8Array }): string {
  const folder = fs.mkdtempSync(path.join(root, "p"));
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    fs.writeFileSync(path.join(folder, name), text);
  }
  return folder;
}

const project = (files: { readonly [name: string]: string }): string =>
  folderWith({ "go.mod": "module example.test/p\ngo 1.19\n", ...files });

describe.skipIf(!hasGo)("a Go program", () => {
  test.runIf(process.platform === "linux").each(["files", "sockets"])("sees the same %s as on Linux", async (name) => {
    const native = path.join(root, "native");
    const env = { ...process.env, CGO_ENABLED: "0" };
    execFileSync(toolchainFor(PROBE).command, ["build", "-buildvcs=false", "-o", native], { cwd: PROBE, env });
    const expected = execFileSync(native, [name], { cwd: root, encoding: "utf8" }).trimEnd().split("\n");
    expect(expected.length).toBeGreaterThan(12);
    expect(await play([probe(name)])).toMatchObject({ lines: expected, errors: [] });
  });

  test("reaches other hosts, and learns of a power loss by keep-alive", async () => {
    const { lines, errors } = await play([probe("server"), probe("client")], "go", async (control) => {
      await control.run(1_000_000);
      control.powerLoss("n1");
      await control.run(HOUR_US);
    });
    expect(errors).toEqual([]);
    expect(lines).toEqual([
      "10.14.0.1:80 <nil>",
      "dial tcp nowhere:80: lookup nowhere: no such host",
      "ECONNRESET false",
      "ETIMEDOUT true",
      "dial tcp n1:80: context deadline exceeded",
    ]);
  });

  test("has virtual time, and randomness that depends only on the seed", async () => {
    const first = await play([probe("chance")], "a");
    expect(first.lines[0]).toBe("1h0m0s 2023 +00 true true true");
    expect(await play([probe("chance")], "a")).toEqual(first);
    expect((await play([probe("chance")], "b")).lines[1]).not.toBe(first.lines[1]);
  });

  test("reads standard input as it arrives, and exits at its end", async () => {
    const seen: string[] = [];
    const module = loadGo(PROBE);
    const program: Program = async (host) => {
      const stdin = startGo(host, module, {
        ...{ argv: ["upper"], isStdinOpen: true },
        onStdout: (bytes) => seen.push(`${host.clock.monotonicUs() > 0} ${Buffer.from(bytes)}`),
        onExit: (code) => seen.push(`exit ${code}`),
      });
      stdin.write("a\nb");
      await host.timers.sleep(1000);
      stdin.write(`${"c".repeat(5000)}\n`);
      stdin.end();
    };
    await play([program]);
    expect(seen).toEqual(["false 61\n", `true 62${"63".repeat(5000)}\n`, "exit 0"]);
  });

  test.each([
    [
      "panic",
      /^panic: runtime error: index out of range \[3\] with length 0\n {4}at main\.index \(probe\/main\.go:\d+\)/,
    ],
    ["fatal", /^fatal error: sync: unlock of unlocked mutex\n {4}at main\.main\.func2 /],
    ["deadlock", /^fatal error: all goroutines are asleep - deadlock!\n {4}at main\.main\.func3 /],
    ["listen", /deadlock! No host can reach net\.Listen: use simnet\.Listen\./],
    ["exit", /^probe exited with status 2 as soon as it had started\. Its last output was: .* panic: only a word$/],
  ])("fails at its %s, with the cause", async (name, error) => {
    expect(await play([probe(name, {})])).toMatchObject({ errors: [expect.stringMatching(error)], notes: [] });
  });

  test("that crashes on a missing path is told that the disk starts empty", async () => {
    const { notes } = await play([probe("absent")]);
    expect(notes).toEqual([expect.stringMatching(/^\/var\/absent\/x\.log was not found\. .* starts empty/)]);
  });

  test("fails at a deadlock even if it imports nothing", async () => {
    const { errors } = await play([go(project({ "main.go": "package main\nfunc main() { select {} }\n" }))]);
    expect(errors).toEqual(["fatal error: all goroutines are asleep - deadlock!"]);
  });

  test("may exit after it has started, unless it must run", async () => {
    expect((await play([probe("chance", {})])).errors).toEqual([]);
    expect((await play([probe("chance", { mustRun: true })])).errors).toEqual([
      "probe exited with status 0 while it was running.",
    ]);
  });

  test("is unknown if it never waits, but a loop that prints lets time pass", async () => {
    expect(await play([probe("yield")])).toMatchObject({ errors: [], undecided: [{ property: "endless-loop" }] });
    expect(await play([probe("chatter")])).toMatchObject({ undecided: [], lines: [expect.stringMatching(/^\.+$/)] });
  });

  test("releases its memory, from boot to boot and from run to run", async () => {
    const before = process.memoryUsage.rss();
    const program = probe("hold");
    // 1.6 GB in all.
    for (let run = 0; run < 2; run++)
      await play([], "go", async (control) => {
        control.addHost({ name: "n1", program });
        for (let boot = 1; boot <= 20; boot++) {
          control.boot("n1", false);
          await control.run(boot * 1000);
          control.kill("n1");
        }
      });
    expect(process.memoryUsage.rss() - before).toBeLessThan(650_000_000);
  });
});

describe.skipIf(!hasGo)("a build", () => {
  test("is the same in any folder, writes nothing there, and follows the sources and the tags", () => {
    const files = { "main.go": MAIN, "more.go": "//go:build more\npackage main\nfunc init() { println() }\n" };
    const [first, second] = [project(files), project(files)];
    expect(loadGo(second)).toMatchObject({ name: "Go package example.test/p", hash: loadGo(first).hash });
    expect(fs.readdirSync(first)).toEqual(["go.mod", "main.go", "more.go"]);
    expect(loadGo(first, ["more"]).hash).not.toBe(loadGo(first).hash);
    const bytes = build(toolchainFor(first), first);
    expect(loadGo(path.join(folderWith({ "p.wasm": bytes }), "p.wasm")).hash).toBe(loadGo(first).hash);
    fs.appendFileSync(path.join(first, "main.go"), "func init() { println() }\n");
    expect(build(toolchainFor(first), first).equals(bytes)).toBe(false);
  });

  test.each([
    [{ "main.go": "package main\nfunc main() { x() }\n" }, /main\.go:2:15: undefined: x\n.*GOOS=js/],
    [{ "main.go": 'package main\nimport _ "example.test/other"\n' }, /example\.test\/other.*go mod tidy/s],
    [{ "main.go": 'package main\nimport _ "seedbed/simnet"\n' }, /go mod edit -require seedbed/],
    [{ "main.go": 'package main\nimport "syscall"\nvar _ = syscall.Flock\n' }, /does not support GOOS=js/],
    [{ "p.go": "package p\n" }, /is not a Go main package\. Give the folder that has `func main`\.$/],
    [{ "cmd/x/main.go": MAIN }, /is not a Go main package.*\n {2}.*cmd\/x$/],
  ])("of %j fails with the next step", (files, message) => {
    expect(() => go(project(files))).toThrow(UsageError);
    expect(() => go(project(files))).toThrow(message);
  });

  test("needs a go.mod, except for a single file", () => {
    const folder = folderWith({ "main.go": MAIN });
    expect(() => go(folder)).toThrow(/go mod init/);
    expect(loadGo(path.join(folder, "main.go")).name).toBe("Go package main.go");
  });

  test("of another version of Go is refused", () => {
    const folder = project({ "main.go": MAIN });
    const bytes = build(toolchainFor(folder), folder);
    bytes.write("go1.11", bytes.indexOf("go1.", bytes.lastIndexOf("producers")));
    expect(() => go(path.join(folderWith({ "p.wasm": bytes }), "p.wasm"))).toThrow(/built by go1\.11, and needs/);
  });
});
