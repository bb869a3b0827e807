/** A user's project outside the repository, with the packed Seedbed installed by a real package manager. */
import { execFileSync, spawn } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, expect, inject } from "vitest";
import "../cli/compiled.ts";
import { readPage } from "../docs/pages.ts";
import { install } from "../guests/install.fixture.ts";
import { plainEnv, repository } from "../package/pack.ts";
import { certificatesFor } from "../setup/certificates.ts";

export type Result = { readonly code: number | null; readonly stdout: string; readonly output: string };

/** Without a lock file, this takes the newest versions. Only the tests that are about those may use it that way. */
export const NPM_INSTALL = "npm install --save-dev --prefer-offline --no-audit --no-fund";

/** The folder of the package that the global setup has built. */
export function stagedPackage(): string {
  return path.resolve(inject("compiledMain")!, "../../..");
}

/** A file next to the built package. The first test file to ask for it runs `script`, which writes it to an empty folder. */
function madeOnce(name: string, script: string): string {
  const file = path.join(path.dirname(stagedPackage()), name);
  const once = `[ -e "$0" ] || { cd "$(mktemp -d "$0.XXXXXX")" && ${script} && mv * "$0"; }`;
  execFileSync("flock", [`${file}.lock`, "sh", "-c", once, file], { env: plainEnv(), stdio: "pipe" });
  return file;
}

export function tarball(): string {
  return madeOnce("seedbed.tgz", `npm pack --ignore-scripts "${stagedPackage()}"`);
}

/**
 * The tarball without its type declarations, for a test that installs it again and compiles nothing. They are a seventh
 * of its files, and npm unpacks a tarball twice.
 */
export function untypedTarball(): string {
  return madeOnce("untyped.tgz", `gzip -dc "${tarball()}" | tar --delete --wildcards '*.d.ts' | gzip -1 > untyped.tgz`);
}

/** A project with Seedbed and these locked packages, which is made only if a test of the calling file asks for it. */
export function lazyProject(...locked: readonly string[]): () => Promise<Project> {
  let project: Project | undefined;
  let installed: Promise<void> | undefined;
  afterAll(() => project?.remove());
  return async () => {
    project ??= Project.create();
    await (installed ??= project.addSeedbed(...locked));
    return project;
  };
}

/** The arguments of the first `npm install` in a message or a page. */
export function installArguments(text: string): string {
  const words = /(?:^|Run: )npm install (.*)/m.exec(text)?.[1];
  expect(words, text).toBeDefined();
  return words!.trim();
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

  /** Copies the one installation of the tarball that test files share, with its package.json, and adds packages. */
  async addSeedbed(...locked: readonly string[]): Promise<void> {
    const shared = path.join(path.dirname(tarball()), "installed");
    fs.mkdirSync(shared, { recursive: true });
    const steps = [
      // The tarball is copied too, so that the lock file's relative path to it holds in every project. Of the
      // repository's lock file, npm keeps the entries that the tarball needs, and drops the rest.
      `cp ${tarball()} "${repository}/package-lock.json" .`,
      "echo {} > package.json",
      `${NPM_INSTALL} --ignore-scripts ./seedbed.tgz`,
      "touch ../complete",
    ];
    await this.expect(`cd ${shared} && flock . sh -c '[ -e ../complete ] || { ${steps.join(" && ")}; }'`);
    await this.expect(`cp -a ${shared}/*.* .`);
    await this.#linkPackages(shared);
    for (const name of locked) await this.#addPackages(name);
  }

  /** Copies the installation of a folder in packages/. Its packages replace those of the same name. */
  async #addPackages(locked: string): Promise<void> {
    const [source, modules] = [`tests/acceptance/packages/${locked}`, path.join(this.folder, "node_modules")];
    install(source);
    // Two lock files can disagree about a version, so Seedbed's dependencies move to where npm puts them in a conflict.
    if (!this.has("node_modules/seedbed/node_modules")) {
      const nested = this.at("node_modules/seedbed/node_modules").folder;
      for (const name of fs.readdirSync(modules).filter((each) => each !== "seedbed" && !each.startsWith(".")))
        fs.renameSync(path.join(modules, name), path.join(nested, name));
    }
    const { "": root, ...packages } = JSON.parse(readPage(`${source}/package-lock.json`)).packages;
    for (const name of Object.keys(packages)) fs.rmSync(path.join(this.folder, name), { recursive: true, force: true });
    await this.#linkPackages(path.join(repository, source));
    const manifest = JSON.parse(this.read("package.json"));
    Object.assign(manifest.devDependencies, root.dependencies);
    this.write({ "package.json": JSON.stringify(manifest) });
  }

  /**
   * Hard links cost a tenth of copies, but need one file system. A test must not write to an installed file. npm writes
   * to its list of them, so that is always copied.
   */
  async #linkPackages(from: string): Promise<void> {
    const copy = "cp -a --remove-destination";
    const modules = `"${from}/node_modules"`;
    await this.expect(`${copy} --link ${modules} . || ${copy} ${modules} .`);
    await this.expect(`rm node_modules/.package-lock.json && cp -a ${modules}/.package-lock.json node_modules`);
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

  /** Adds locked packages in place of the install command in `text`, and asserts that they are what it asks for. */
  async follow(text: string, locked: string): Promise<void> {
    await this.#addPackages(locked);
    for (const spec of installArguments(text).replace("--save-dev ", "").split(" ")) {
      const [name, range] = spec.split(/(?<=.)@/);
      const { version } = JSON.parse(this.read(`node_modules/${name}/package.json`));
      expect(`${version}.`.startsWith(`${range}.`), `${locked} has ${version} for ${spec}`).toBe(true);
    }
  }

  remove(): void {
    fs.rmSync(this.folder, { recursive: true, force: true });
  }
}
