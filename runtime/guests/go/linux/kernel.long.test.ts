import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import type { Control } from "../../../../sim/control.ts";
import type { Program } from "../../../../sim/host.ts";
import { has } from "../../../../tests/setup/programs.ts";
import { loadGo } from "../module.ts";
import { HOUR_US, play } from "../play.fixture.ts";
import { startGo } from "../process.ts";
import { toolchainFor } from "../toolchain.ts";

const PROBE = path.join(import.meta.dirname, "..", "fixtures", "linux");
const root = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-go-"));
afterAll(() => fs.rmSync(root, { recursive: true, force: true }));

/** Its exit is an error, unless it is a script. */
function probe(command: string, isScript = true): Program {
  const module = loadGo(PROBE);
  return (host) =>
    void startGo(host, module, { argv: [command], onExit: (code) => host.always(isScript, "runs", () => code) });
}

const afterOneSecond = (fault: (control: Control) => unknown) => async (control: Control) => {
  await control.run(1_000_000);
  fault(control);
  await control.run(HOUR_US);
};

describe.runIf(has("go"))("a Go program for Linux", () => {
  const KINDS = ["paths", "mappings", "streams", "datagrams", "pipes", "folders", "addresses"];
  test.runIf(process.platform === "linux").each(KINDS)("sees the same %s as on Linux", async (name) => {
    const native = path.join(root, "native");
    const env = { ...process.env, CGO_ENABLED: "0" };
    if (!fs.existsSync(native))
      execFileSync(toolchainFor(PROBE).command, ["build", "-buildvcs=false", "-o", native], { cwd: PROBE, env });
    const expected = execFileSync(native, [name], { cwd: root, encoding: "utf8" }).trimEnd().split("\n");
    expect(expected.length).toBeGreaterThan(5);
    expect(await play([probe(name)])).toMatchObject({ lines: expected, errors: [], notes: [], undecided: [] });
  });

  test.each([
    ["direct", "direct [<nil> invalid argument invalid argument]"],
    ["heartbeat", "heartbeat [4]"],
  ])("meets the rules of Linux: %s", async (name, line) => {
    expect(await play([probe(name)])).toMatchObject({ lines: [line], errors: [] });
  });

  test("reaches other hosts by name, over TCP and UDP, in the same way for a seed", async () => {
    const played = await play([probe("web"), probe("visitor")]);
    expect(played.lines).toEqual([
      "[10.14.0.1] [127.0.0.1/8 10.14.0.2/8] lookup nowhere on 127.0.0.11:53: no such host",
      "n1 sees [n2.]",
      "echo 10.14.0.1:7",
    ]);
    expect(played.notes).toEqual(["nowhere"]);
    expect(await play([probe("web"), probe("visitor")])).toEqual(played);
  });

  test("learns of a power loss by keep-alive", async () => {
    const script = afterOneSecond((control) => control.powerLoss("n1"));
    const { lines } = await play([probe("web"), probe("idler")], "go", script);
    expect(lines).toEqual(["keep-alive [connection timed out true]"]);
  });

  test("gets SIGTERM from a stop fault, and may then exit", async () => {
    const stop = afterOneSecond((control) => control.stop("n1"));
    expect(await play([probe("graceful", false)], "go", stop)).toMatchObject({
      lines: ["terminated", "drained"],
      errors: [],
    });
  });

  test("reads standard input as it arrives, and exits at its end", async () => {
    const module = loadGo(PROBE);
    const program: Program = async (host) => {
      const stdin = startGo(host, module, {
        argv: ["cat"],
        isStdinOpen: true,
        onExit: () => host.always(false, "end"),
      });
      stdin.write("a\nb");
      await host.timers.sleep(1000);
      stdin.write(`${"c".repeat(50_000)}\n`);
      stdin.end();
    };
    const { lines, errors } = await play([program]);
    expect([lines.map((line) => line.slice(0, 3)), errors.length]).toEqual([["a", "bcc"], 1]);
  });

  test.each([
    ["inotify", /^linux on n1 made the system call inotify_init1, which is not simulated$/],
    ["child", /the system call clone,/],
    ["writable", /mapped \/app\/data for writing with the system call mmap/],
    ["outgrown", /mapped \/app\/data with the system call mmap, and its 65 MB exceed the limit of 64 MB/],
    ["huge", /asked the system call mmap for 8192 MB of memory, and the limit is 512 MB/],
  ])("makes the run unknown at a call that is not simulated: %s", async (name, cause) => {
    const undecided = [{ property: "unsupported", cause: expect.stringMatching(cause) }];
    expect(await play([probe(name)])).toMatchObject({ undecided, errors: [] });
  });

  test.each([
    ["link", /^linux got an error from symlinkat/],
    ["absent", /^\/etc\/app\.conf was not found\. .* starts empty/],
  ])("gets a note about what the disk lacks: %s", async (name, note) => {
    expect((await play([probe(name)])).notes).toEqual([expect.stringMatching(note)]);
  });

  test("fails at a deadlock, but a loop that prints lets time pass", async () => {
    expect((await play([probe("deadlock")])).errors).toEqual([expect.stringMatching(/deadlock!\n {4}at main\.main\./)]);
    expect(await play([probe("chatter")])).toMatchObject({ undecided: [], lines: [expect.stringMatching(/^\.+$/)] });
  });
});
