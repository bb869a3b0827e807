import { availableParallelism } from "node:os";
import { defineConfig, type ViteUserConfig } from "vitest/config";
import { runsGuests } from "./runtime/guests/majors.ts";
import { SOURCE_FOLDERS } from "./runtime/layers.ts";
import { engineFlags } from "./runtime/spawn.ts";
import { DECLARATIONS } from "./systems/declarations.ts";
import { SlowestFirst } from "./tests/setup/sequencer.ts";

const HEAP_MB = 4_096;

const folders = `{${SOURCE_FOLDERS.join(",")},tests}`;
/** `npm run test:long`: what takes many seconds and seldom guards a change. Everything else is `npm test`. */
const long = "**/*.long.test.ts";
/** Packages bring tests of their own. */
const foreign = "**/node_modules/**";
/** Elsewhere there is nothing that these could test (docs/services/guests.md). */
const guests = runsGuests(process.versions.node)
  ? []
  : [
      "runtime/guests/**",
      "servers/*/{emulator/server.test.ts,real/**,sql-engine.test.ts}",
      "scenarios/guests/**",
      ...DECLARATIONS.filter(({ scenarios }) => scenarios?.areAllGuests).map(({ name }) => `scenarios/${name}/**`),
      "tests/guests/*.long.test.ts",
    ];

/**
 * These change nothing in their process, so it keeps for the next file what it has loaded and compiled: that is most of
 * the time of a short test.
 */
const sharing = [
  // machine.test.ts needs the real timers, and a campaign in an earlier file leaves the guards installed.
  "sim/!(machine).test.ts",
  "sim/*/**/*.test.ts",
  "{checkers,systems,nemesis,scenarios,tla/!(runner)}/**/*.test.ts",
  "{run,tla}/*.test.ts",
  "{campaign/*,cli/report/!(dashboard),tests/{conformance,etcd,golden,majors}}/**/*.test.ts",
  "{campaign,cli/report}/!(catalog).test.ts",
  "tests/{neutrality,senders,text-order}.test.ts",
  "cli/{arguments,mutate-arguments,report/dashboard/series,targets/etcd/{adapted,waiters}}.test.ts",
  "cli/{try/found,vitest/{failure-text,flags}}.test.ts",
  "run/fast-check/parts.test.ts",
  "servers/{mongodb/wire,mysql/{query,real/statement},postgres/real/rewrite}.test.ts",
  "services/{queries,discovery/{complaints,fit,routes},importers/recorded,outside/responses}.test.ts",
  "services/project/{environment,migrations,project-files,secrets}.test.ts",
  "runtime/{caller,histogram/histogram,imports-lexer,text-file}.test.ts",
  "runtime/guests/{addresses,packages/typeorm-globs}.test.ts",
  "tests/{compatibility/stored-libraries,engines/lost-files,lint/long-files,mysql/model,serve/arguments}.test.ts",
];

/** Parts of a regular expression: the repository, and a file that is neither a test nor a fixture. */
const root = import.meta.dirname.replaceAll("\\", "/").replace(/[^\w/]/g, "\\$&");
const source = String.raw`.*(?<!\.test|\.fixture)\.(ts|mjs)$`;

/**
 * Node imports the sources itself, and vitest only tests and fixtures. Its module runner transforms each file slowly,
 * and turns each use of an imported name into the call of a getter.
 */
const native = {
  setupFiles: ["tests/setup/native.ts"],
  server: {
    deps: { external: [new RegExp(`^${root}/(${SOURCE_FOLDERS.join("|")})/${source}`), /\/strip-types\.mjs$/] },
  },
};

const config: ViteUserConfig = defineConfig({
  test: {
    pool: "forks",
    maxWorkers: "100%",
    sequence: { sequencer: SlowestFirst },
    globalSetup: ["tests/public-data.ts"],
    projects: [
      {
        extends: true,
        test: {
          name: "shared",
          ...native,
          include: sharing,
          exclude: [foreign, long, ...guests],
          testTimeout: 60_000,
          isolate: false,
          execArgv: [...engineFlags({ heapMbMax: HEAP_MB })],
        },
      },
      {
        extends: true,
        test: {
          name: "isolated",
          ...native,
          include: [`${folders}/**/*.test.ts`],
          exclude: [foreign, long, ...sharing, ...guests],
          testTimeout: 120_000,
        },
      },
      {
        extends: true,
        test: {
          name: "long",
          include: [`${folders}/${long}`],
          exclude: [foreign, ...guests],
          globalSetup: ["tests/cli/compiled.ts"],
          // Many of these wait for servers, timers or the registry, and a further worker uses that time.
          maxWorkers: availableParallelism() + 1,
          sequence: { groupOrder: 1 },
          testTimeout: 300_000,
          // Hooks remove copies of the sources and installed packages, which takes long on a busy disk.
          hookTimeout: 300_000,
        },
      },
    ],
  },
});
export default config;
