/** Runs `seedbed live` from the built package, in a directory of its own, and finds what it leaves behind. */
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { inject, onTestFinished } from "vitest";
import "../cli/compiled.ts";

export const IS_ROOT: boolean = process.geteuid?.() === 0;
export const NOBODY: readonly string[] = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"];

/** False where the machine allows no namespaces. */
export function canIsolate(prefix: readonly string[] = []): boolean {
  const asUser = IS_ROOT && prefix.length === 0 ? [] : ["--user", "--map-root-user"];
  const [program, ...words] = [...prefix, "unshare", ...asUser, "--net", "--pid", "--fork", "--mount-proc", "true"];
  return spawnSync(program!, words).status === 0;
}

export type Ended = { readonly code: number | null; readonly stdout: string; readonly stderr: string };
export type Started = { readonly pid: number; readonly ended: Promise<Ended> };
export type StartOptions = { readonly prefix?: readonly string[]; readonly env?: NodeJS.ProcessEnv };

export class Bench {
  readonly folder: string = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-test-live-"));
  readonly #main: string = inject("compiledMain")!;

  /** `changes` is the source of fields that replace those of the register's target, which it can use as `base`. */
  constructor(changes: string = "") {
    onTestFinished(() => fs.rmSync(this.folder, { recursive: true, force: true }));
    fs.cpSync(path.join(import.meta.dirname, "fixtures"), this.folder, { recursive: true });
    fs.mkdirSync(this.file("tmp"));
    for (const folder of [this.folder, this.file("tmp")]) fs.chmodSync(folder, 0o777);
    const lines = [
      `import * as seedbed from ${JSON.stringify(path.resolve(this.#main, "../../index.js"))};`,
      'import { registerTarget } from "./register.target.mjs";',
      "const base = registerTarget(seedbed);",
      `export default { ...base, ${changes} };`,
    ];
    fs.writeFileSync(this.file("target.mjs"), lines.join("\n"));
  }

  file(name: string): string {
    return path.join(this.folder, name);
  }

  read(name: string): string {
    return fs.existsSync(this.file(name)) ? fs.readFileSync(this.file(name), "utf8") : "";
  }

  /** Returns the flag for this plan. */
  plan(...faults: object[]): string {
    fs.writeFileSync(this.file("plan.json"), JSON.stringify({ format: 1, faults }));
    return "--plan plan.json";
  }

  start(flags: string, { prefix = [], env = {} }: StartOptions = {}): Started {
    const [program, ...words] = [...prefix, process.execPath, this.#main, "live", ...flags.split(" ")];
    const child = spawn(program!, words, {
      cwd: this.folder,
      env: { ...process.env, TMPDIR: this.file("tmp"), ...env },
      stdio: ["ignore", "pipe", "pipe"],
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    const output = { stdout: "", stderr: "" };
    for (const name of ["stdout", "stderr"] as const)
      child[name].on("data", (text) => {
        output[name] += text;
      });
    return { pid: child.pid!, ended: once(child, "close").then(([code]) => ({ code, ...output })) };
  }

  run(flags: string, options: StartOptions = {}): Promise<Ended> {
    return this.start(flags, options).ended;
  }

  /** The processes that work in this directory. A namespace without a name lives only as long as its processes. */
  processes(): string[] {
    return fs.readdirSync("/proc").filter((pid) => {
      try {
        return /^\d+$/.test(pid) && fs.readlinkSync(`/proc/${pid}/cwd`).startsWith(this.folder);
      } catch {
        return false;
      }
    });
  }

  dataFolders(): string[] {
    return fs.readdirSync(this.file("tmp")).filter((name) => name.startsWith("seedbed-live-"));
  }
}

/** The links, routes, named namespaces and, for root, firewall of this machine. */
export function hostNetwork(): string {
  const script = `ip -brief link; ip route; ip netns list${IS_ROOT ? "; nft --stateless list ruleset" : ""}`;
  const env = { PATH: `${process.env["PATH"]}:/usr/sbin:/sbin` };
  return execFileSync("sh", ["-ec", script], { encoding: "utf8", env });
}
