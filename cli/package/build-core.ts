/**
 * Makes the package `seedbed-core` from the compiled files of `seedbed`. It has the core libraries and the production
 * host, with their types and without any dependency.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { transform } from "esbuild";

/** The entry points of `seedbed` that `seedbed-core` has too, under the same names. */
const ENTRY_POINTS: readonly string[] = ["./raft", "./kv", "./crdt", "./membership", "./balancer", "./host"];
/** Matches an import or a re-export of a compiled file or a declaration file, and captures the specifier. */
const IMPORT = /(?:^(?:import|export)\b[^;"]*?\bfrom |^import |\bimport\()"([^"]+)"/gm;

const README = `# seedbed-core

These are the libraries of Seedbed without its test tool: \`seedbed-core/raft\`, \`/kv\`, \`/crdt\`, \`/membership\`,
\`/balancer\` and \`/host\`. They are tested under simulated faults, but have no record of use in production.

The manual is in the package \`seedbed\`, which can also test your application. Start at
\`docs/reference/entry-points.md\`, and write \`seedbed-core/\` where an example imports from \`seedbed/\`.
`;

type EntryPoint = { readonly types: string; readonly default: string };

/** Writes the package into the folder `out`. `root` has the package.json of `seedbed`, and `dist` its compiled files. */
export async function buildCore(root: string, dist: string, out: string): Promise<void> {
  const { version, license, engines, exports } = JSON.parse(fs.readFileSync(path.join(root, "package.json"), "utf8"));
  const entries = ENTRY_POINTS.map((name): [string, EntryPoint] => [name, exports[name]]);
  const write = (file: string, text: string): void => {
    fs.mkdirSync(path.dirname(path.join(out, file)), { recursive: true });
    fs.writeFileSync(path.join(out, file), text);
  };
  // A set also visits the files that are added during the loop.
  const files = new Set(entries.flatMap(([, entry]) => Object.values(entry).map((it) => path.relative("dist", it))));
  for (const file of files) {
    const isTypes = file.endsWith(".d.ts");
    const built = fs.readFileSync(path.join(dist, file), "utf8");
    // Keep the comments in declaration files, because editors show them. Strip them from the code, whose size they
    // would double.
    const text = isTypes ? built : (await transform(built)).code;
    write(path.join("dist", file), text);
    for (const [, specifier = ""] of text.replace(/\/\*[\s\S]*?\*\//g, "").matchAll(IMPORT)) {
      if (specifier.startsWith("node:")) continue;
      if (!specifier.startsWith("."))
        throw new Error(`${file} imports ${specifier}, but seedbed-core has no packages.`);
      files.add(path.join(path.dirname(file), specifier).replace(/\.[jt]s$/, isTypes ? ".d.ts" : ".js"));
    }
  }
  const manifest = {
    name: "seedbed-core",
    version,
    description: "Raft, a KV store, CRDTs, membership and a load balancer, tested by deterministic simulation",
    license,
    type: "module",
    engines,
    exports: { ...Object.fromEntries(entries), "./package.json": "./package.json" },
    sideEffects: false,
  };
  write("package.json", `${JSON.stringify(manifest, null, 2)}\n`);
  write("README.md", README);
  fs.copyFileSync(path.join(root, "LICENSE"), path.join(out, "LICENSE"));
}
