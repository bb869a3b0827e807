/**
 * A patch can still apply after a rename, but then writes a field that nothing reads, or throws a ReferenceError. It
 * plants another bug than its own, or none. So each patched file must also compile.
 */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { API } from "typescript/unstable/sync";
import { afterAll, expect, test } from "vitest";
import { toolRoot } from "../../runtime/sources/version.ts";
import { BUGS } from "../../scenarios/bugs.ts";
import { CORRECT_CHANGES } from "../../scenarios/correct-changes.ts";
import { readEntryPatch } from "./entry-patch.ts";
import { patchText } from "./mutant.ts";
import { applyPatch } from "./patch.ts";

/** A patch, and the text of each TypeScript file that it changes, by its absolute path. */
type Patched = { readonly name: string; readonly texts: ReadonlyMap<string, string> };

const root = fs.realpathSync(toolRoot());
const read = (file: string): string => fs.readFileSync(path.join(root, file), "utf8");

function patched(name: string, texts: Iterable<readonly [string, string | null]>): Patched {
  const sources = [...texts].filter(([file, text]) => file.endsWith(".ts") && text !== null);
  return { name, texts: new Map(sources.map(([file, text]) => [path.resolve(root, file), text!])) };
}

const PATCHES = [
  patched("stale", [["systems/raft/log.ts", `({ matched: 0 }).match = 1;\n${read("systems/raft/log.ts")}`]]),
  ...[...BUGS, ...CORRECT_CHANGES].map((each) => patched(each.id, applyPatch(patchText(each), read))),
  ...fs
    .readdirSync(path.join(root, "corpus/bugs"))
    .map((name) => patched(name, readEntryPatch(path.join(root, "corpus/bugs", name), root).patched)),
];

const config = path.join(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-patches-")), "tsconfig.json");
fs.writeFileSync(
  config,
  JSON.stringify({
    extends: path.join(root, "tsconfig.json"),
    // A patch that removes a check or a call may leave names and code unused.
    compilerOptions: {
      typeRoots: [path.join(root, "node_modules/@types")],
      noUnusedLocals: false,
      noUnusedParameters: false,
      allowUnreachableCode: true,
    },
    files: [...new Set(PATCHES.flatMap(({ texts }) => [...texts.keys()]))],
    include: [],
  }),
);
let overlay = new Map<string, string>();
const compiler = new API({ cwd: root, fs: { readFile: (file) => overlay.get(file) } });
compiler.updateSnapshot({ openProjects: [config] });

afterAll(() => {
  compiler.close();
  fs.rmSync(path.dirname(config), { recursive: true });
});

/** Applies patches that change different files together, and returns the errors in the files of each. */
function errorsOf(batch: readonly Patched[]): string[][] {
  const restored = [...overlay.keys()];
  overlay = new Map(batch.flatMap(({ texts }) => [...texts]));
  const snapshot = compiler.updateSnapshot({ fileChanges: { changed: [...restored, ...overlay.keys()] } });
  const { program } = snapshot.getProject(config)!;
  const errors = batch.map(({ name, texts }) =>
    [...texts].flatMap(([file, text]) =>
      [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)].map(
        (error) =>
          `${name}: ${path.relative(root, file)}:${text.slice(0, error.pos).split("\n").length}: ${error.text}`,
      ),
    ),
  );
  snapshot.dispose();
  return errors;
}

/** Groups the patches so that no two of a batch change the same file, since the compiler checks again for each batch. */
function batchesOf(patches: readonly Patched[]): Patched[][] {
  const batches: Patched[][] = [];
  for (const patch of patches) {
    const isDisjoint = ({ texts }: Patched): boolean => ![...patch.texts.keys()].some((file) => texts.has(file));
    const batch = batches.find((each) => each.every(isDisjoint));
    if (batch === undefined) batches.push([patch]);
    else batch.push(patch);
  }
  return batches;
}

test("the files of each catalogued bug, correct change and patch of the corpus compile, and a stale one does not", () => {
  const suspects = batchesOf(PATCHES).flatMap((batch) => errorsOf(batch).flatMap((it, i) => (it[0] ? batch[i]! : [])));
  // Another patch of the batch may have changed a signature, so only the errors of a patch on its own count.
  expect(suspects.flatMap((patch) => errorsOf([patch]).flat())).toEqual([
    expect.stringMatching(/^stale: systems\/raft\/log\.ts:1: Property 'match' does not exist/),
  ]);
});
