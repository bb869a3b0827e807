/** The folders next to this file. Each is a publicly reported bug: a scenario, its programs, and report.json. */
import * as fs from "node:fs";
import * as path from "node:path";
import { z } from "zod";
import { isKindOf, kindsOfLine } from "../../../campaign/failures/kinds.ts";
import type { RunLine } from "../../../campaign/store/run-line.ts";
import { UsageError } from "../../../runtime/command/errors.ts";

export const SCENARIO = "report.scenario.mjs";
const MANIFEST = "report.json";

const exact = z.string().regex(/^(npm:.+@)?\d+\.\d+\.\d+(-[\w.]+)?$/, "expected an exact version");
const packages = z.record(z.string(), exact).refine((all) => Object.keys(all).length > 0, "expected a package");
const schema = z.strictObject({
  reference: z.string().min(1),
  mechanism: z.string().endsWith("."),
  /** The first is the faulty package. */
  dependencies: packages,
  /** The versions that differ in the fixed installation, or null if no release has a fix. */
  fixed: packages.nullable(),
  /** The reported symptom: a kind of failure that begins with one of these. */
  kinds: z.array(z.string().min(1)).min(1),
  /** If another bug has that kind too: a regular expression that the reason of the failure must match. */
  evidence: z.string().optional(),
});

export type Report = Readonly<z.infer<typeof schema>> & {
  readonly name: string;
  /** The text of the scenario and its programs, by file name. */
  readonly files: { readonly [name: string]: string };
};

export type Side = "faulty" | "fixed";

export function reportNames(): string[] {
  const entries = fs.readdirSync(import.meta.dirname, { withFileTypes: true });
  return entries.flatMap((entry) => (entry.isDirectory() ? entry.name : [])).sort();
}

export function readReport(name: string): Report {
  if (!reportNames().includes(name))
    throw new UsageError(`no report "${name}" (reports are ${reportNames().join(", ")})`);
  const folder = path.join(import.meta.dirname, name);
  const read = (file: string): string => fs.readFileSync(path.join(folder, file), "utf8");
  const { data, error } = schema.safeParse(JSON.parse(read(MANIFEST)));
  if (error) throw new UsageError(`${path.join(folder, MANIFEST)}:\n${z.prettifyError(error)}`);
  const files = fs.readdirSync(folder).filter((file) => /\.[cm]js$/.test(file));
  return { ...data, name, files: Object.fromEntries(files.sort().map((file) => [file, read(file)])) };
}

export function dependenciesOf({ dependencies, fixed }: Report, side: Side): Report["dependencies"] {
  return side === "faulty" ? dependencies : { ...dependencies, ...fixed };
}

/** Those kinds of a run's failure that are the reported bug. */
export function reportedKinds({ kinds, evidence = "" }: Pick<Report, "kinds" | "evidence">, line: RunLine): string[] {
  const pattern = new RegExp(evidence);
  return kindsOfLine(line).filter(
    (kind) =>
      kinds.some((start) => kind.startsWith(start)) &&
      line.properties.some(({ name, reason }) => isKindOf(kind, name) && pattern.test(reason)),
  );
}
