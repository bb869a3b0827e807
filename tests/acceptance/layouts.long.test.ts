/**
 * Seedbed installed in each supported way, and next to other versions of the packages that its features use. As for a new
 * user, there is no lock file, and install scripts are not switched off.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { nodeOf } from "../majors/nodes.ts";
import { addFixtures, FEATURES, type FeatureName } from "./features.ts";
import { NPM_INSTALL, Project, untypedTarball } from "./project.ts";

type Layout = {
  readonly name: string;
  /** The major of Node. Default: the running one. */
  readonly node?: number;
  /** Installs into an empty project, and returns the directory in which the user works. */
  readonly install: (root: Project) => Promise<Project>;
  readonly features: readonly FeatureName[];
};

const PNPM = "npx --yes --prefer-offline pnpm@12.30.1";
const YARN = "YARN_ENABLE_TELEMETRY=0 npx --yes --prefer-offline --package @yarnpkg/cli-dist@4.18.1 yarn";
const PGLITE = "@electric-sql/pglite";
const COVERAGE =
  "acorn@8 ast-v8-to-istanbul@1 istanbul-lib-coverage@3 istanbul-lib-report@3 istanbul-reports@3 tinyglobby@0.2";
const WITH_PACKAGES: readonly FeatureName[] = [
  "entries",
  "blink",
  "level",
  "lsm",
  "lua",
  "postgres",
  "builtInGuest",
  "browserGuest",
  "vitest",
  "dashboard",
  "queue",
];

const LAYOUTS: readonly Layout[] = [
  {
    name: "with pnpm, without hoisting, next to the newest versions",
    node: 22,
    install: async (root) => {
      // pnpm refuses an install until the build scripts of esbuild and swc, which are not needed, are allowed or denied.
      root.write({
        "pnpm-workspace.yaml":
          "hoist: false\nallowBuilds:\n  '@swc/core': false\n  esbuild: false\n  msgpackr-extract: false\n",
      });
      const packages = `ioredis@6.2.0 bullmq@6.9.0 react@19.3.1 ink@8.0.0 vitest@5.1.2 fast-check@5.0.1 abstract-level@3.1.1 ${PGLITE}@0.6.4 pg@8.23.1 fauxqs@2.8.0`;
      await root.expect(`${PNPM} add --save-dev --prefer-offline ${packages} ${COVERAGE} ${untypedTarball()}`);
      return root;
    },
    features: [
      ...WITH_PACKAGES,
      "aws",
      "coverage",
      "record",
      "services",
      "postgresEngine",
      "crashCheck",
      "workloads",
      "maelstrom",
      "debugger",
      "supervisor",
      "mysql",
    ],
  },
  {
    name: "with Yarn, after the remedy for Plug'n'Play",
    install: async (root) => {
      await root.expect(`${YARN} add --dev seedbed@${untypedTarball()}`);
      for (const command of ["run kv", "campaign kv", "campaign guest-redis"])
        expect(await root.expect(`${YARN} seedbed ${command}`, 64)).toContain('"nodeLinker: node-modules"');
      expect(await root.expect(`${YARN} node -e 'import("seedbed/vitest")'`, 1)).toContain("nodeLinker");
      root.write({ ".yarnrc.yml": "nodeLinker: node-modules\n" });
      await root.expect(`${YARN} install`);
      return root;
    },
    features: ["lua"],
  },
  {
    name: "in an npm workspace, next to the oldest versions, which are not hoisted",
    install: async (root) => {
      root.write({
        "package.json": '{ "private": true, "workspaces": ["packages/*"] }',
        "packages/app/package.json": '{ "name": "app" }',
      });
      await root.expect(`${NPM_INSTALL} ${untypedTarball()}`);
      const packages = `ioredis@5.11.1 bullmq@5.81.6 react@18.3.1 ink@5.2.1 vitest@3.2.7 fast-check@3.23.2 abstract-level@3.1.0 @grpc/grpc-js@1.14.0 cloudevents@10.0.0 etcd3@1.1.2 mysql2@3.27.0 ${PGLITE}@0.5.17 pg@8.23.1`;
      await root.expect(`${NPM_INSTALL} --workspace app --install-strategy shallow ${packages}`);
      expect([root.has("node_modules/vitest"), root.has("packages/app/node_modules/vitest")]).toEqual([false, true]);
      return root.at("packages/app");
    },
    features: [
      ...WITH_PACKAGES,
      "postgresFromWorkspaceRoot",
      "gateway",
      "gatewayScenarios",
      "mariadb",
      "serveEtcd",
      "serveSupervisor",
    ],
  },
];

describe.each(LAYOUTS)("installed $name", ({ node, install, features }) => {
  let root: Project;
  let project: Project;
  beforeAll(async () => {
    root = Project.create({}, node === undefined ? undefined : nodeOf(node).execPath);
    project = await install(root);
    addFixtures(project);
  });
  afterAll(() => root.remove());

  test.each(features)("%s", (name) => FEATURES[name](project));
});
