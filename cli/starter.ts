/** The files that `seedbed init` writes. */
import * as fs from "node:fs";
import { suggestion } from "../nemesis/issue.ts";
import { quoted, UsageError } from "../runtime/command/errors.ts";

/**
 * Returns the starter's tsconfig.json. It is only for type checking, because Seedbed runs TypeScript directly.
 * TypeScript 7 loads only the listed `types`, and fails if they are not installed.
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
  // Explanations and reports show this state, and invariants can check it.
  host.observe("state", () => ({ values }));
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
  durable: ["n1"], // the server must keep its data across a restart
  faults: { also: { servers: ["kill", "power-loss"] } },
  hasActions: false, // true if a program returns \`actions\` for Seedbed to call
  hasState: false, // true if replicas return a \`state\` for Seedbed to compare
  aimsFaults: true,
});
`;

export type Starter = {
  /** The name of the starter's scenario. `scenario` is the name of its file. */
  readonly name: string;
  readonly scenario: string;
  readonly files: { readonly [name: string]: string };
};

export const REGISTER: Starter = {
  name: "register",
  scenario: "register.scenario.ts",
  files: { "register.ts": SYSTEM, "register.scenario.ts": SCENARIO },
};

/**
 * The folder of the example systems that serve as starters. Compiled files are one folder deeper than their sources.
 */
const TOYS = new URL(`${import.meta.url.endsWith(".ts") ? ".." : "../.."}/examples/workloads/`, import.meta.url);

const GO_TOYS = new URL("../go-workloads/", TOYS);

const toysAmong = (files: readonly string[]): string[] =>
  files.flatMap((file) => /^(.*)\.scenario\.mjs$/.exec(file)?.[1] ?? []);
const fileNameOf = (workload: string): string =>
  workload.replace(/(?<=[a-z])[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);

/**
 * Returns the starter for a workload with its participant in Go, as a separate Go module. `seedbed` is the path from
 * the starter to Seedbed's Go module.
 */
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

/**
 * Returns the starter for a workload, copied from the package's examples. Throws UsageError for an unknown workload.
 */
export function starterOf(workload: string): Starter {
  const all = fs.readdirSync(TOYS).sort();
  const names = toysAmong(all);
  const name = fileNameOf(workload);
  if (!names.includes(name))
    throw new UsageError(
      `--workload: there is no ${quoted(workload)}. ${suggestion(name, [...names, "replicated"].sort(), "Workloads")}`,
    );
  const own = [...all.filter((file) => file.startsWith(`${name}.`)), "rpc.mjs"];
  const files = Object.fromEntries(own.map((file) => [file, fs.readFileSync(new URL(file, TOYS), "utf8")]));
  return { name, scenario: `${name}.scenario.mjs`, files };
}
