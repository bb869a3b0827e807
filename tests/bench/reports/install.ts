/**
 * The installations, in a cache outside the checkout. Seedbed is installed once, in seedbed/. Each version of a report
 * is a project in projects/, and finds Seedbed, but none of its dependencies, through a link in the folder above it.
 */
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { promisify } from "node:util";
import { plainEnv } from "../../package/pack.ts";
import { builtPackage } from "../built.ts";
import { dependenciesOf, type Report, type Side } from "./manifest.ts";

export type Installed = { readonly main: string; readonly build: string };

export function hashOf(data: string | Uint8Array): string {
  return createHash("sha256").update(data).digest("hex").slice(0, 12);
}

/** Without a tarball, it packs the checkout. */
export async function installSeedbed(cache: string, tarball: string | undefined): Promise<Installed> {
  const folder = path.join(cache, "seedbed");
  const bytes = fs.readFileSync(tarball ?? (await pack()));
  const build = hashOf(bytes);
  fs.mkdirSync(folder, { recursive: true });
  for (const old of fs.readdirSync(folder)) if (old.endsWith(".tgz")) fs.rmSync(path.join(folder, old));
  // npm would keep the installed package if the tarball had the same name.
  fs.writeFileSync(path.join(folder, `${build}.tgz`), bytes);
  await install(folder, { seedbed: `file:${build}.tgz` });
  const installed = path.join(folder, "node_modules", "seedbed");
  const link = path.join(cache, "projects", "node_modules", "seedbed");
  fs.mkdirSync(path.dirname(link), { recursive: true });
  if (!fs.existsSync(link)) fs.symlinkSync(path.relative(path.dirname(link), installed), link);
  return { main: path.join(installed, "dist/cli/main.js"), build };
}

/** Returns the project's folder, without the files of an earlier campaign. */
export async function installReport(cache: string, report: Report, side: Side): Promise<string> {
  const folder = path.join(cache, "projects", `${report.name}-${side}`);
  fs.mkdirSync(folder, { recursive: true });
  for (const old of fs.readdirSync(folder))
    if (!/^(node_modules|package.*\.json)$/.test(old)) fs.rmSync(path.join(folder, old), { recursive: true });
  for (const [name, text] of Object.entries(report.files)) fs.writeFileSync(path.join(folder, name), text);
  await install(folder, dependenciesOf(report, side));
  return folder;
}

async function install(folder: string, dependencies: Report["dependencies"]): Promise<void> {
  const manifest = JSON.stringify({ private: true, dependencies });
  const stamp = path.join(folder, "node_modules", ".installed");
  if (fs.existsSync(stamp) && fs.readFileSync(stamp, "utf8") === manifest) return;
  fs.rmSync(stamp, { force: true });
  fs.writeFileSync(path.join(folder, "package.json"), manifest);
  const words = ["install", "--ignore-scripts", "--legacy-peer-deps", "--no-audit", "--no-fund", "--loglevel=error"];
  // The cached list of a package's versions may be too old.
  await npm(folder, ...words, "--prefer-offline").catch(() => npm(folder, ...words));
  fs.writeFileSync(stamp, manifest);
}

async function pack(): Promise<string> {
  const staged = builtPackage();
  const name = (await npm(staged, "pack", "--ignore-scripts", "--silent")).trim().split("\n").at(-1)!;
  return path.join(staged, name);
}

async function npm(cwd: string, ...words: string[]): Promise<string> {
  return (await promisify(execFile)("npm", words, { cwd, env: plainEnv() })).stdout;
}
