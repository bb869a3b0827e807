/** The files that `seedbed init` writes. */
import * as fs from "node:fs";
import * as path from "node:path";
import { suggestion } from "../nemesis/issue.ts";
import { quoted, UsageError } from "../runtime/errors.ts";

/**
 * `npx tsc` checks types alone: seedbed runs TypeScript as it is. TypeScript 7 loads only the types that are named, and
 * fails if they are not installed.
 */
export function compilerSettings(hasNodeTypes: boolean): string {
  const types = '"types": ["node"],';
  return `{
  "compilerOptions": {
    ${hasNodeTypes ? types : `// To use Node's own API, install @types/node and add: ${types}`}
    "module": "nodenext", "target": "es2023", "strict": true, "noEmit": true, "skipLibCheck": true
  }
}
`;
}

const SYSTEM = `/** A register for each key, on one node. It survives crashes, because a write is durable before it is acknowledged. */
import { type Host, openJournal, rpc } from "seedbed";

type Registers = { read(key: string): string | undefined; write(key: string, value: string): void };

/** A call runs at most once, even if its messages are duplicated or the node restarts. */
export const protocol = rpc<Registers>(7000, ["read", "write"]);

export async function openRegisters(host: Host) {
  const values = new Map<string, string>();
  // The journal applies its stored records now, and each new one once it is durable.
  const journal = await openJournal<[string, string]>(host, {
    apply: ([key, value]) => values.set(key, value),
    snapshot: () => values.entries(),
  });
  return {
    read: (key: string) => values.get(key),
    write: async (key: string, value: string) => {
      await journal.append([key, value]);
    },
  };
}
`;

const SCENARIO = `/** The registers under crashes, power losses and a bad network: what clients see must be linearizable. */
import { keyValue } from "seedbed/workloads";
import { openRegisters, protocol } from "./register.js";

export const registerScenario = keyValue({
  name: "register",
  server: async (host) => protocol.serve(host, await openRegisters(host)),
  participant: (host) => protocol.client(host, "n1"),
  faults: { also: { servers: ["kill", "power-loss"] } },
  edition: "0.10", // the defaults that this release recommends, such as concurrent calls of one client
  hasActions: false, // true if a program returns \`actions\` for Seedbed to call
  hasState: false, // true if replicas return a \`state\` for Seedbed to compare
  aimsFaults: true,
});
`;

/** Where a starter lies. Both paths lead from the repository's root, with slashes, and are empty for the root. */
export type Place = { readonly folder: string; readonly project: string };

/** Without the option, pnpm fails for the build scripts of swc and esbuild, which Seedbed does not need. */
const PNPM_INSTALL = "npx --yes pnpm install --config.strict-dep-builds=false";
/** The files that show a project's package manager, each with its command. A runner may have only npm. */
export const INSTALLS: readonly (readonly [file: string, command: string])[] = [
  ["pnpm-lock.yaml", PNPM_INSTALL],
  ["pnpm-workspace.yaml", PNPM_INSTALL],
  ["package-lock.json", "npm ci"],
  ["yarn.lock", "npx --yes corepack yarn install --frozen-lockfile"],
  ["bun.lock", "npx --yes bun install --frozen-lockfile"],
];
/** For a project that has installed nothing yet. */
export const ANY_INSTALL: string = `if [ -f package-lock.json ]; then npm ci; elif [ -f pnpm-lock.yaml ]; then ${PNPM_INSTALL}; else npm install; fi`;

/** Seedbed comes from the project's package.json. It is never fetched by name: the registry has no such package. */
export function workflowOf({ name, scenario }: Starter, { folder, project }: Place, install: string): string {
  const within = (directory: string): string =>
    directory === "" ? "" : `\n        working-directory: ${JSON.stringify(directory)}`;
  const lock = path.posix.join(project, "package-lock.json").replaceAll("'", "''");
  const lockPath = project === "" ? "" : `, cache-dependency-path: ${JSON.stringify(`${project}/package-lock.json`)}`;
  return `name: seedbed
on: [push, pull_request]
permissions:
  contents: read
jobs:
  campaign:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        # Runs of unmodified Node programs replay only on the exact version, so keep this one equal to yours.
        with: { node-version: ${process.versions.node}, package-manager-cache: false, cache: "\${{ hashFiles('${lock}') != '' && 'npm' || '' }}"${lockPath} }
      # package.json must name seedbed: a tarball that is committed, or a git URL.
      - run: ${install}${within(project)}
      # Repros in corpus/${name}.jsonl run first. To add one: npx seedbed keep path/to/repro.json [--known "reason"]
      # To compare costs, commit a baseline: npx seedbed campaign ${scenario} --base main --save-baseline ${name}.baseline.json
      - run: npx --no-install seedbed campaign ${scenario} --seeds 200 --base "$GITHUB_SHA" --time-limit 10m --out seedbed-results $([ -f ${name}.baseline.json ] && echo --baseline ${name}.baseline.json)${within(folder)}
      - uses: actions/upload-artifact@v7
        if: failure()
        with: { name: seedbed-results, path: ${folder === "" ? "seedbed-results" : JSON.stringify(`${folder}/seedbed-results`)} }
`;
}

export type Starter = {
  /** The scenario's name, and its file. */
  readonly name: string;
  readonly scenario: string;
  readonly files: { readonly [name: string]: string };
};

export const REGISTER: Starter = {
  name: "register",
  scenario: "register.scenario.ts",
  files: { "register.ts": SYSTEM, "register.scenario.ts": SCENARIO },
};

/** The compiled files lie one folder deeper than their sources. */
const TOYS = new URL(`${import.meta.url.endsWith(".ts") ? ".." : "../.."}/examples/workloads/`, import.meta.url);

const GO_TOYS = new URL("../go-workloads/", TOYS);

const toysAmong = (files: readonly string[]): string[] =>
  files.flatMap((file) => /^(.*)\.scenario\.mjs$/.exec(file)?.[1] ?? []);
const fileNameOf = (workload: string): string =>
  workload.replace(/(?<=[a-z])[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);

/** The same with a participant in Go, which is a module of its own. `seedbed` leads from the starter to our module. */
export function goStarterOf(workload: string | undefined, seedbed: string): Starter {
  const read = (file: string): string => fs.readFileSync(new URL(file, GO_TOYS), "utf8");
  const names = toysAmong(fs.readdirSync(GO_TOYS).sort());
  const name = fileNameOf(workload ?? "");
  if (!names.includes(name))
    throw new UsageError(
      `--go needs --workload with one of ${names.join(", ")}. docs/simulation/go.md#libraries describes the other workloads.`,
    );
  const scenario = `${name}.scenario.mjs`;
  const files = {
    [scenario]: read(scenario),
    [`${name}/main.go`]: read(`${name}/main.go`),
    [`${name}/redis.go`]: read("redis.go"),
    [`${name}/go.mod`]: `module toy\n\ngo 1.19\n\nrequire seedbed v0.0.0\n\nreplace seedbed => ../${seedbed}\n`,
  };
  return { name, scenario, files };
}

/** The toy of a workload, from the package's examples. Throws UsageError for an unknown name. */
export function starterOf(workload: string): Starter {
  const all = fs.readdirSync(TOYS).sort();
  const names = toysAmong(all);
  const name = fileNameOf(workload);
  if (!names.includes(name))
    throw new UsageError(`--workload: there is no ${quoted(workload)}. ${suggestion(name, names, "Workloads")}`);
  const own = [...all.filter((file) => file.startsWith(`${name}.`)), "rpc.mjs"];
  const files = Object.fromEntries(own.map((file) => [file, fs.readFileSync(new URL(file, TOYS), "utf8")]));
  return { name, scenario: `${name}.scenario.mjs`, files };
}
