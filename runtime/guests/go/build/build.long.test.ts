import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, afterEach, describe, expect, test, vi } from "vitest";
import { UsageError } from "../../../command/errors.ts";
import { has } from "../../../../tests/setup/programs.ts";
import { go } from "../go.ts";
import { loadGo } from "../module.ts";
import { play } from "../play.fixture.ts";
import { toolchainFor } from "../toolchain.ts";
import { build } from "./build.ts";

type Files = { readonly [name: string]: string | Uint8Array };

const MAIN = "package main\nfunc main() {}\n";
const GO_MOD = "module example.test/p\ngo 1.19\n";
const root = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-go-")));
afterAll(() => fs.rmSync(root, { recursive: true, force: true }));
afterEach(() => vi.unstubAllEnvs());

function folderWith(files: Files): string {
  const folder = fs.mkdtempSync(path.join(root, "p"));
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    fs.writeFileSync(path.join(folder, name), text);
  }
  return folder;
}

const project = (files: Files): string => folderWith({ "go.mod": GO_MOD, ...files });
const under = (folder: string, files: Files): Files =>
  Object.fromEntries(Object.entries(files).map(([name, text]) => [`${folder}/${name}`, text]));
const snapshot = (folder: string): string[] =>
  (fs.readdirSync(folder, { recursive: true }) as string[]).map(
    (name) => `${name} ${fs.statSync(path.join(folder, name)).mtimeMs}`,
  );

describe.runIf(has("go"))("a dependency with files for Linux", () => {
  const DEPENDENCY = {
    "go.mod": "module example.test/dep\ngo 1.19\n",
    "name.txt": "embedded",
    "dep.go": 'package dep\nimport _ "embed"\n//go:embed name.txt\nvar Name string\n',
    "dep_linux.go": 'package dep\nimport "runtime"\nfunc Fail() { panic(Name + " on " + runtime.GOOS) }\n',
    "other.go": "//go:build !linux\n\npackage dep\nfunc Fail() {}\n",
  };
  const main = 'package main\nimport "example.test/dep"\nfunc main() { dep.Fail() }\n';
  const sha256 = (text: string) => createHash("sha256").update(text);
  const sum = `h1:${sha256(`${sha256(DEPENDENCY["go.mod"]).digest("hex")}  go.mod\n`).digest("base64")}`;

  /** A project, and a module cache as a download leaves it. */
  function downloaded(): { readonly folder: string; readonly cache: string } {
    const cache = folderWith({
      ...under("example.test/dep@v1.0.0", DEPENDENCY),
      ...under("cache/download/example.test/dep/@v", {
        "v1.0.0.mod": DEPENDENCY["go.mod"],
        "v1.0.0.info": '{"Version":"v1.0.0","Time":"2020-01-01T00:00:00Z"}',
        "v1.0.0.ziphash": sum,
      }),
    });
    vi.stubEnv("GOMODCACHE", cache);
    vi.stubEnv("GOPROXY", "off");
    const folder = project({
      "main.go": main,
      "go.mod": `${GO_MOD}require example.test/dep v1.0.0\n`,
      "go.sum": `example.test/dep v1.0.0 ${sum}\nexample.test/dep v1.0.0/go.mod ${sum}\n`,
    });
    return { folder, cache };
  }

  async function expectLinuxFile(folder: string, shown: string): Promise<void> {
    const { errors } = await play([go(folder)]);
    expect(errors).toEqual([expect.stringContaining("panic: embedded on linux\n")]);
    expect(errors[0]).toContain(`at example.test/dep.Fail (${shown}/dep_linux.go:3)`);
  }

  test("builds from the module cache, changes nothing there, and gives the same module in any place", async () => {
    const { folder, cache } = downloaded();
    const before = [snapshot(folder), snapshot(cache)];
    await expectLinuxFile(folder, "example.test/dep@v1.0.0");
    expect([snapshot(folder), snapshot(cache)]).toEqual(before);
    expect(loadGo(downloaded().folder)).toMatchObject({ name: "Go package example.test/p", hash: loadGo(folder).hash });
  });

  test("builds from vendor/", async () => {
    const { folder, cache } = downloaded();
    execFileSync(toolchainFor(folder).command, ["mod", "vendor"], { cwd: folder });
    fs.rmSync(cache, { recursive: true });
    await expectLinuxFile(folder, "example.test/dep@v1.0.0");
  });

  test("builds from GOPATH", async () => {
    const gopath = folderWith({ ...under("src/example.test/dep", DEPENDENCY), "src/p/main.go": main });
    vi.stubEnv("GOPATH", gopath);
    vi.stubEnv("GO111MODULE", "off");
    await expectLinuxFile(path.join(gopath, "src", "p"), "example.test/dep");
    const outside = () => folderWith({ "main.go": main, "a_linux.go": "package main\nfunc init() { println() }\n" });
    expect(loadGo(outside()).hash).toBe(loadGo(outside()).hash);
  });
});

describe.runIf(has("go"))("a build", () => {
  test("follows the sources and the tags, and its module can be given instead", () => {
    const folder = project({
      "main.go": MAIN,
      "more.go": "//go:build more\npackage main\nfunc init() { println() }\n",
    });
    expect(loadGo(folder, ["more"]).hash).not.toBe(loadGo(folder).hash);
    const bytes = build(toolchainFor(folder), folder);
    expect(loadGo(path.join(folderWith({ "p.wasm": bytes }), "p.wasm")).hash).toBe(loadGo(folder).hash);
    fs.appendFileSync(path.join(folder, "main.go"), "func init() { println() }\n");
    expect(build(toolchainFor(folder), folder).equals(bytes)).toBe(false);

    bytes.write("go1.11", bytes.indexOf("go1.", bytes.lastIndexOf("producers")));
    expect(() => go(path.join(folderWith({ "p.wasm": bytes }), "p.wasm"))).toThrow(/built by go1\.11, and needs/);
  });

  const usesLib = { "main.go": 'package main\nimport "example.test/p/lib"\nfunc main() { lib.F() }\n' };
  const cgo = { ...usesLib, "lib/c.go": 'package lib\nimport "C"\nfunc F() {}\n' };
  const assembly = { ...usesLib, "lib/f_amd64.s": "TEXT ·F(SB),0,$0\n\tRET\n" };
  test.each([
    [{ "main.go": "package main\nfunc main() { x() }\n" }, /main\.go:2:15: undefined: x\n.*GOOS=linux/],
    [{ "main.go": 'package main\nimport _ "example.test/other"\n' }, /example\.test\/other.*go mod tidy/s],
    [{ "main.go": 'package main\nimport _ "seedbed/simnet"\n' }, /go mod edit -require seedbed/],
    [{ "main.go": "oops\n" }, /main\.go:1:1: expected 'package'/],
    [{ "p.go": "package p\n" }, /is not a Go main package\. Give the folder that has `func main`\.$/],
    [{ "cmd/x/main.go": MAIN }, /is not a Go main package.*\n {2}.*cmd\/x$/],
    [{ "main.go": 'package main\nimport "C"\nfunc main() {}\n' }, /package example\.test\/p needs cgo/],
    [cgo, /package example\.test\/p\/lib needs cgo/],
    [{ ...cgo, "lib/doc.go": "package lib\n" }, /package example\.test\/p\/lib needs cgo/],
    [{ ...assembly, "lib/f.go": "package lib\nfunc F()\n" }, /package example\.test\/p\/lib needs assembly/],
    [{ ...assembly, "lib/f_amd64.go": "package lib\nfunc F()\n" }, /package example\.test\/p\/lib needs assembly/],
    [{ ...assembly, "lib/f.go": "package lib\nfunc F()\n", "lib/e.s": "" }, /example\.test\/p\/lib needs assembly/],
  ])("of %j fails with the next step", (files, message) => {
    const folder = project(files);
    expect(() => go(folder)).toThrow(
      expect.objectContaining({ name: UsageError.name, message: expect.stringMatching(message) }),
    );
  });

  test("needs a go.mod, except for a single file", () => {
    const folder = folderWith({ "main.go": MAIN });
    expect(() => go(folder)).toThrow(/go mod init/);
    expect(loadGo(path.join(folder, "main.go"))).toMatchObject({ name: "Go package main.go", isLinux: true });
  });

  test("of a program for GOOS=js is a plain one", () => {
    const folder = project({ "main.go": 'package main\nimport _ "syscall/js"\nfunc main() {}\n' });
    expect(loadGo(folder).isLinux).toBe(false);
    expect(() => go(folder, { preempt: true })).toThrow(/preempt has no effect/);
  });

  test("serves hosts with arguments and variables of their own", async () => {
    const main = 'package main\nimport "os"\nfunc main() { println(os.Args[1], os.Getenv("ID")) }\n';
    const folder = project({ "main.go": main });
    const program = go(folder, { argv: ({ name }) => [name], env: ({ name }) => ({ ID: name[1]! }), isScript: true });
    expect((await play([program, program])).lines.sort()).toEqual(["n1 1", "n2 2"]);
    const { errors } = await play([go(folder, { argv: () => [80] as never })]);
    expect(errors).toEqual([expect.stringContaining("options.argv must return a list of strings")]);
  });

  test("has a time limit", () => {
    vi.stubEnv("SEEDBED_GO_BUILD_SECONDS", "0.001");
    expect(() => go(project({ "main.go": MAIN }))).toThrow(/within 0\.001 s.*raise SEEDBED_GO_BUILD_SECONDS/s);
  });
});

describe.runIf(has("go"))("goroutines", () => {
  /** Tries seeds until one has a result other than "correct", which must replay. */
  async function search(name: string, seedsMax: number, preempt = false): Promise<string[] | null> {
    const program = go("./fixtures/races", { argv: () => [name], isScript: true, preempt });
    for (let seed = 0; seed < seedsMax; seed++) {
      const result = await play([program], String(seed));
      if (result.lines.join() === "correct") continue;
      expect(await play([program], String(seed))).toEqual(result);
      return result.lines;
    }
    return null;
  }

  test("switch between a check and an action that each hold a mutex", async () => {
    expect(await search("locks", 50)).toEqual(["overdrawn"]);
  });

  test("are overtaken by a timer", async () => {
    expect(await search("timer", 50)).toEqual(["overtaken"]);
  });

  test("start late", async () => {
    expect(await search("start", 50)).toEqual(["late"]);
  });

  test("switch between atomic operations only with preempt", async () => {
    expect(await search("atomics", 10)).toBeNull();
    expect(await search("atomics", 100, true)).toEqual(["overdrawn"]);
  });
});
