/** The files that `seedbed init` writes. */
import * as fs from "node:fs";
import * as path from "node:path";
import { suggestion } from "../nemesis/issue.ts";
import { quoted, UsageError } from "../runtime/errors.ts";

/** `npx tsc` checks types alone: seedbed runs TypeScript as it is. */
export const COMPILER_SETTINGS = `{
  "compilerOptions": { "module": "nodenext", "target": "es2023", "strict": true, "noEmit": true, "skipLibCheck": true }
}
`;

const SYSTEM = `/** A register on one node that survives crashes: acknowledged writes are durable, and a duplicate write is applied once. */
import { type DatagramSocket, type File, type Host, jsonCodec, type Program } from "seedbed";

type Message = { readonly type: "write" | "written" | "read" | "value"; readonly id: number; readonly value: string | null };

/** What is on the disk: the value, and the newest write of each client. */
type State = { readonly version: number; readonly value: string | null; readonly newest: { readonly [client: string]: number } };

const PORT = 7000;
const EMPTY: State = { version: 0, value: null, newest: {} };
const encoder = new TextEncoder();
const decoder = new TextDecoder();

export const register: Program = async (host) => {
  // Writes alternate between two slots, so a write torn by a power loss leaves the other slot intact.
  const slots = [await host.disk.open("/a", { create: true }), await host.disk.open("/b", { create: true })] as const;
  await host.disk.syncDir("/");
  const stored = await Promise.all(slots.map(readSlot));
  let state = stored.reduce((x, y) => (y.version > x.version ? y : x), EMPTY);
  let last: Promise<void> = Promise.resolve();

  const write = async (client: string, { id, value }: Message): Promise<void> => {
    if (id <= (state.newest[client] ?? 0)) return;
    const next = { version: state.version + 1, value, newest: { ...state.newest, [client]: id } };
    const file = slots[next.version % 2]!;
    const body = JSON.stringify(next);
    await file.truncate(0);
    await file.write(0, encoder.encode(\`\${body}\\n\${body}\`));
    await file.sync();
    state = next;
  };

  const socket: DatagramSocket<Message> = host.net.open<Message>({
    port: PORT,
    codec: jsonCodec<Message>(),
    onMessage: async (message, from) => {
      if (message.type === "read") return socket.send(from, { type: "value", id: message.id, value: state.value });
      last = last.then(() => write(from.host, message));
      await last;
      socket.send(from, { type: "written", id: message.id, value: null });
    },
  });
};

/**
 * A slot holds two copies of the state; if they differ, the write was torn. After a kill, reads can return data that
 * was never synced, so sync the file before relying on it.
 */
async function readSlot(file: File): Promise<State> {
  await file.sync();
  const text = decoder.decode(await file.read({ offset: 0, length: await file.size() }));
  const [first, second] = text.split("\\n");
  return first === second ? (JSON.parse(first!) as State) : EMPTY;
}

/** ask() returns the response, or null after a timeout. A write that timed out may or may not have happened. */
export function registerClient(host: Host, node: string): { ask(type: "read" | "write", value: string | null): Promise<Message | null> } {
  const waiting = new Map<number, (answer: Message) => void>();
  // Ids increase across restarts of this client, so the register can recognize duplicate writes.
  let nextId = host.boot.incarnation * 1_000_000;
  const socket = host.net.open<Message>({
    port: PORT,
    codec: jsonCodec<Message>(),
    onMessage: (message) => waiting.get(message.id)?.(message),
  });
  return {
    ask: (type, value) =>
      new Promise((resolve) => {
        const id = nextId++;
        const settle = (answer: Message | null): void => {
          waiting.delete(id);
          timer.cancel();
          resolve(answer);
        };
        const timer = host.timers.after(500_000, () => settle(null));
        waiting.set(id, settle);
        socket.send({ host: node, port: PORT }, { type, id, value });
      }),
  };
}
`;

const SCENARIO = `/** The register under crashes, power losses and a bad network: what clients see must be linearizable. */
import { linearizable, type PlannedOperation, scenario } from "seedbed";
import { register, registerClient } from "./register.js";

export const registerScenario = scenario({
  name: "register",
  title: "a register on one node that syncs before it responds",
  settings: {
    nodes: { kind: "choice", of: [1], about: "number of nodes" },
    clients: { kind: "integer", min: 2, max: 4, about: "client processes" },
  },
  // "auto" fits the faults to the program: \`npx seedbed list\` with this file shows what it learned.
  faults: {
    kinds: ["kill", "power-loss", "pause", "loss", "delay", "duplicate", "partition"],
    clientKinds: [], // ["kill", "pause"] if your clients are under test too
    timing: "auto",
    storms: true, // most runs repeat one theme of faults throughout
  },
  aimsFaults: true,
  hasProductionLimits: true,
  node: () => register,
  client: (host, { nodes }) => {
    const client = registerClient(host, nodes[0]!);
    return {
      invoke: async ({ f, value }) => {
        const answer = await client.ask(f === "write" ? "write" : "read", value === null ? null : String(value));
        if (answer === null) return f === "write" ? { type: "info", error: "no answer" } : { type: "fail", error: "no answer" };
        return f === "write" ? { type: "ok" } : { type: "ok", value: answer.value };
      },
    };
  },
  operations: (random, { clients }) =>
    Array.from({ length: 400 }, (_, i): PlannedOperation => {
      const isWrite = random.chance(500_000);
      const process = random.below(clients.length);
      return { process, afterUs: random.between(1_000, 30_000), f: isWrite ? "write" : "read", value: isWrite ? \`v\${i}\` : null };
    }),
  livenessOperations: (process) => [{ process, afterUs: 1_000, f: "read", value: null }],
  checks: [linearizable("register")],
  floors: { operationsMin: 20, catchUpUsMax: 30_000_000 },
});
`;

/** Where a starter lies. Both paths lead from the repository's root, with slashes, and are empty for the root. */
export type Place = { readonly folder: string; readonly project: string };

/** Seedbed comes from the project's package.json. It is never fetched by name: the registry has no such package. */
export function workflowOf({ name, scenario }: Starter, { folder, project }: Place): string {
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
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        # Runs of unmodified Node programs replay only on the exact version, so keep this one equal to yours.
        with: { node-version: ${process.versions.node}, package-manager-cache: false, cache: "\${{ hashFiles('${lock}') != '' && 'npm' || '' }}"${lockPath} }
      # package.json must name seedbed: a git URL, or a tarball that is committed.
      - run: if [ -f package-lock.json ]; then npm ci; elif [ -f pnpm-lock.yaml ]; then npx --yes pnpm install; else npm install; fi${within(project)}
      # Repros in corpus/${name}.jsonl run first. To add one: npx seedbed keep path/to/repro.json [--known "reason"]
      - run: npx --no-install seedbed campaign ${scenario} --seeds 200 --base "$GITHUB_SHA" --time-limit 10m --out seedbed-results${within(folder)}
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
