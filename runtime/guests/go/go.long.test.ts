import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import type { Program } from "../../../sim/host.ts";
import { has } from "../../../tests/setup/programs.ts";
import { type GoOptions, go } from "./go.ts";
import { loadGo } from "./module.ts";
import { HOUR_US, play } from "./play.fixture.ts";
import { startGo } from "./process.ts";
import { toolchainFor } from "./toolchain.ts";

const PROBE = path.join(import.meta.dirname, "fixtures", "probe");
const root = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-go-")));
afterAll(() => fs.rmSync(root, { recursive: true, force: true }));

const probe = (command: string, options: GoOptions = { isScript: true }): Program =>
  go("./fixtures/probe", { argv: [command], ...options });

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

describe.runIf(has("go"))("a Go program", () => {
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
    expect(errors).toEqual([
      "fatal error: all goroutines are asleep - deadlock!\n    at main.main (example.test/p/main.go:2)",
    ]);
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
