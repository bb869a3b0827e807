/** A user's project outside the repository, with the packed Seedbed installed by a real package manager. */
import { execFileSync, spawn } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, inject } from "vitest";
import "../cli/compiled.ts";
import { plainEnv } from "../package/pack.ts";
import { certificatesFor } from "../setup/certificates.ts";

export type Result = { readonly code: number | null; readonly stdout: string; readonly output: string };

export const NPM_INSTALL = "npm install --save-dev --prefer-offline --no-audit --no-fund";

/** The tarball of the package that the global setup has built. The first test file to ask for it packs it. */
export function tarball(): string {
  const staged = path.resolve(inject("compiledMain")!, "../../..");
  const file = path.join(path.dirname(staged), "seedbed.tgz");
  if (!fs.existsSync(file)) {
    const own = fs.mkdtempSync(`${file}.`);
    const words = ["pack", "--ignore-scripts", "--pack-destination", own];
    execFileSync("npm", words, { cwd: staged, env: plainEnv(), stdio: "pipe" });
    fs.renameSync(path.join(own, fs.readdirSync(own)[0]!), file);
  }
  return file;
}

/** Node looks for packages in every parent directory, so one there would pass for a dependency of the project. */
function demandNoPackagesAbove(folder: string): void {
  const parent = path.dirname(folder);
  if (parent === folder) return;
  const modules = path.join(parent, "node_modules");
  if (fs.existsSync(modules) && fs.readdirSync(modules).some((name) => !name.startsWith(".")))
    throw new Error(`The packages in ${modules} are visible to test projects. Set TMPDIR to another directory.`);
  demandNoPackagesAbove(parent);
}

export class Project {
  readonly folder: string;
  readonly #env: NodeJS.ProcessEnv;

  private constructor(folder: string, env: NodeJS.ProcessEnv) {
    this.folder = folder;
    this.#env = env;
    fs.mkdirSync(folder, { recursive: true });
  }

  /** A temporary directory with a package.json. Its commands use the Node binary `execPath`. */
  static create(manifest: object = {}, execPath: string = process.execPath): Project {
    const folder = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-acceptance-")));
    demandNoPackagesAbove(folder);
    // Without the directories that `npm run` adds, whose programs belong to the repository.
    const inherited = (process.env["PATH"] ?? "")
      .split(path.delimiter)
      .filter((each) => !each.includes("node_modules"));
    const { NODE_PATH: _modules, INIT_CWD: _start, ...env } = plainEnv();
    const PATH = [path.join(folder, "node_modules", ".bin"), path.dirname(execPath), ...inherited].join(path.delimiter);
    const project = new Project(folder, { ...env, PATH });
    project.write({ "package.json": JSON.stringify({ name: "application", private: true, ...manifest }) });
    return project;
  }

  /** Copies the one installation of the tarball that test files share, with its package.json, and adds `packages`. */
  async addSeedbed(packages?: string): Promise<void> {
    const shared = path.join(path.dirname(tarball()), "installed");
    fs.mkdirSync(shared, { recursive: true });
    // The tarball is copied too, so that the lock file's relative path to it holds in every project.
    const install = `cp ${tarball()} . && echo {} > package.json && ${NPM_INSTALL} ./seedbed.tgz && touch ../complete`;
    await this.expect(`cd ${shared} && flock . sh -c '[ -e ../complete ] || { ${install}; }'`);
    await this.expect(`cp -a ${shared}/. .`);
    if (packages !== undefined) await this.expect(`${NPM_INSTALL} ${packages}`);
  }

  /** A directory inside this project. */
  at(name: string): Project {
    return new Project(path.join(this.folder, name), this.#env);
  }

  write(files: { readonly [name: string]: string }): void {
    for (const [name, text] of Object.entries(files)) {
      fs.mkdirSync(path.dirname(path.join(this.folder, name)), { recursive: true });
      fs.writeFileSync(path.join(this.folder, name), text);
    }
  }

  read(name: string): string {
    return fs.readFileSync(path.join(this.folder, name), "utf8");
  }

  has(name: string): boolean {
    return fs.existsSync(path.join(this.folder, name));
  }

  /** Runs a shell command, with the project's programs on its PATH. */
  run(command: string): Promise<Result> {
    const env = { ...this.#env, ...certificatesFor(command) };
    const child = spawn("sh", ["-c", command], { cwd: this.folder, env, stdio: ["ignore", "pipe", "pipe"] });
    let [stdout, output] = ["", ""];
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      stdout += text;
      output += text;
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      output += text;
    });
    return new Promise((resolve) => child.on("close", (code) => resolve({ code, stdout, output })));
  }

  /** Runs a command, asserts its exit code, and returns its stdout and stderr. */
  async expect(command: string, code: number = 0): Promise<string> {
    let result = await this.run(command);
    // The cached list of a package's versions may be older than a new package that depends on it.
    if (command.includes("--prefer-offline") && /ETARGET|NO_MATCHING_VERSION/.test(result.output))
      result = await this.run(command.replaceAll(" --prefer-offline", ""));
    expect(result.code, `${command}\n${result.output}`).toBe(code);
    return result.output;
  }

  /** Runs the install command with which a message ends. */
  async follow(message: string): Promise<void> {
    const command = /Run: (npm install .*)/.exec(message)?.[1];
    expect(command, message).toBeDefined();
    await this.expect(`${command!.trim()} --prefer-offline --no-audit --no-fund`);
  }

  remove(): void {
    fs.rmSync(this.folder, { recursive: true, force: true });
  }
}
