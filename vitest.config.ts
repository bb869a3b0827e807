import { defineConfig, type ViteUserConfig } from "vitest/config";
import { runsGuests } from "./runtime/guests/majors.ts";
import { SOURCE_FOLDERS } from "./runtime/layers.ts";
import { engineFlags } from "./runtime/spawn.ts";
import { DECLARATIONS } from "./systems/declarations.ts";

const HEAP_MB = 4_096;

const folders = `{${SOURCE_FOLDERS.join(",")},tests}`;
/** `npm run test:long`: what takes many seconds and seldom guards a change. Everything else is `npm test`. */
const long = "**/*.long.test.ts";
/** Packages bring tests of their own. */
const foreign = "**/node_modules/**";
/** Elsewhere there is nothing that these could test (docs/guests.md). */
const guests = runsGuests(process.versions.node)
  ? []
  : [
      "runtime/guests/**",
      "runtime/emulators/**/server.test.ts",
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
  "tests/neutrality.test.ts",
];

const config: ViteUserConfig = defineConfig({
  test: {
    pool: "forks",
    maxWorkers: "100%",
    globalSetup: ["tests/public-data.ts"],
    projects: [
      {
        extends: true,
        test: {
          name: "shared",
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
          testTimeout: 300_000,
          // Hooks remove copies of the sources and installed packages, which takes long on a busy disk.
          hookTimeout: 300_000,
        },
      },
    ],
  },
});
export default config;
