import { availableParallelism } from "node:os";
import { configDefaults, defineConfig, type ViteUserConfig } from "vitest/config";
import { runsGuests } from "./runtime/guests/majors.ts";
import { SOURCE_FOLDERS } from "./runtime/sources/layers.ts";
import { engineFlags } from "./runtime/processes/spawn.ts";
import { DECLARATIONS } from "./systems/declarations.ts";
import { Audit } from "./tests/schedule/audit.ts";
import { CostRecorder } from "./tests/schedule/costs.ts";
import { SlowestFirst } from "./tests/schedule/sequencer.ts";
import { LONG_TIMEOUT_MS } from "./tests/timeout.ts";

const HEAP_MB = 4_096;

// Tests start the compilers of TypeScript and Go, and esbuild. These Go programs then collect garbage less often.
process.env["GOGC"] ??= "400";

const folders = `{${SOURCE_FOLDERS.join(",")},tests}`;
/** `npm run test:long`: what takes many seconds. tests/schedule/schedule.tsv has when CI runs each file. */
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
      "tests/explanations/**",
    ];

/**
 * These change their process or need an untouched one. All other quick tests share a process, which keeps what it has
 * loaded and compiled: that is most of the time of a short test.
 */
const isolated = [
  "cli/commands/!(check|corpus|init).test.ts",
  "runtime/{engine/barrier,packages/packages}.test.ts",
  "sim/machine.test.ts",
  "tests/{engines/invariants,guards/*}.test.ts",
  "tla/runner/*.test.ts",
];

/** These use the production host, which needs a process without the guards. They share such processes. */
const real = ["runtime/real/**/*.test.ts", "systems/{kit/host-end,raft/replica/real-host}.test.ts"];

/**
 * These share processes of their own: guests set promise hooks and engine flags, which slow down other code. They test
 * no core system, so `npm run test:long` runs them.
 */
const hosting = [
  "{runtime,servers,services}/**/*.test.ts",
  "{campaign/{load-file,mutation/*},explain/story/requests/service,scenarios/guests/*,tests/guests/*}.test.ts",
];
/** The systems outside the core, and the TLA+ engine. `npm run test:long` runs their quick tests too. */
const OTHER_SYSTEMS = "{blink,etcd,gateway,lsm,mysql,organizer,ranges,sql,storage,supervisor,transactions,txn}";
const others = [`{systems,checkers,scenarios,tests}/${OTHER_SYSTEMS}/**/*.test.ts`, "tla/**/*.test.ts"];

/** With the flags of a runner, a test that simulates in its own process takes a sixth less processor time. */
const execArgv = [...engineFlags({ heapMbMax: HEAP_MB })];
const sharing = { isolate: false, execArgv };
/**
 * Most functions run only briefly in the quick tests, so optimizing them costs more than it saves. These flags make V8
 * optimize later and inline less. They were measured only on Node 20, and Node refuses an unknown flag.
 */
const LIGHT_OPTIMIZATION = process.versions.node.startsWith("20.")
  ? ["--interrupt-budget=500000", "--max-inlined-bytecode-size-cumulative=0"]
  : [];

/** Parts of a regular expression: the repository, and a file that is neither a test nor a fixture. */
const root = import.meta.dirname.replaceAll("\\", "/").replace(/[^\w/]/g, "\\$&");
const source = String.raw`.*(?<!\.test|\.fixture)\.(ts|mjs)$`;

/**
 * Node imports the sources itself, and vitest only tests and fixtures. Its module runner transforms each file slowly,
 * and turns each use of an imported name into the call of a getter.
 */
const native = {
  setupFiles: ["tests/setup/native.ts", "tests/setup/seed.ts"],
  server: {
    deps: { external: [new RegExp(`^${root}/(${SOURCE_FOLDERS.join("|")})/${source}`), /\/strip-types\.mjs$/] },
  },
};

/** These read the imports from the files, and triggers would make them select every test. */
const isByChange = process.argv.some((word) => /^(--changed|related$)/.test(word));

const config: ViteUserConfig = defineConfig({
  test: {
    ...native,
    // Since Node imports the sources, `--watch` does not know which tests depend on one.
    ...(!isByChange && {
      forceRerunTriggers: [...configDefaults.forceRerunTriggers, `**/${folders}/**/!(*.test).{ts,mjs}`],
    }),
    pool: "forks",
    // These limits end a test that hangs. A busy machine can take thirty times as long as an idle one.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    reporters: ["default", new Audit(), ...(process.env["SEEDBED_TEST_RECORD"] === "1" ? [new CostRecorder()] : [])],
    maxWorkers: "100%",
    sequence: { sequencer: SlowestFirst },
    globalSetup: ["tests/public-data.ts", "tests/setup/certificates.ts"],
    projects: [
      {
        extends: true,
        test: {
          name: "shared",
          include: [`${folders}/**/*.test.ts`],
          exclude: [foreign, long, ...isolated, ...real, ...hosting, ...others, ...guests],
          ...sharing,
          execArgv: [...execArgv, ...LIGHT_OPTIMIZATION],
          setupFiles: ["tests/setup/guards.ts"],
        },
      },
      {
        extends: true,
        test: {
          name: "hosting",
          include: hosting,
          exclude: [foreign, long, ...isolated, ...real, ...guests],
          ...sharing,
        },
      },
      { extends: true, test: { name: "real", include: real, exclude: [foreign, long], ...sharing } },
      {
        extends: true,
        test: { name: "others", include: others, exclude: [foreign, long, ...isolated, ...guests], ...sharing },
      },
      {
        extends: true,
        test: {
          name: "isolated",
          include: isolated,
          exclude: [foreign, long, ...guests],
        },
      },
      {
        extends: true,
        test: {
          name: "long",
          include: [`${folders}/${long}`],
          exclude: [foreign, ...guests],
          globalSetup: ["tests/cli/compiled.ts"],
          execArgv,
          // Many of these wait for servers, timers or the registry, and a further worker uses that time.
          maxWorkers: availableParallelism() + 1,
          sequence: { groupOrder: 1 },
          testTimeout: LONG_TIMEOUT_MS,
          hookTimeout: LONG_TIMEOUT_MS,
        },
      },
    ],
  },
});
export default config;
