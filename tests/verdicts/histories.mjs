// A run's history must get the run's verdict from `seedbed check`, in every format that can express it.
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { fileURLToPath } from "node:url";
import { FORMATS, pairOperations, writeHistoryJsonl } from "seedbed/checkers";
import { runSeed, SEEDS } from "./runs.mjs";

/** For each workload that checks its history, the same check in the command's words. */
export const CHECKS = {
  keyValue: { flags: ["--model", "kv"], hasResults: true, readsOperations: true },
  set: { flags: ["--model", "set-full", "--option", "linearizable=true"] },
  counter: { flags: ["--model", "counter-bounds"] },
  uniqueIds: { flags: ["--model", "monotonic-ids"], readsOperations: true },
  transactions: { flags: ["--model", "list-append", "--option", "consistency-models=strict-serializable"] },
  workload: { flags: ["--model", "model.mjs"], hasResults: true, readsOperations: true },
};

const lines = (all) => `${all.join("\n")}\n`;
const jsonLines = (all) => lines(all.map((each) => JSON.stringify(each)));
const jepsen = ({ timeUs, ...rest }) => ({ ...rest, ...(timeUs !== undefined && { time: timeUs * 1000 }) });

function edn(value) {
  if (value === null) return "nil";
  return Array.isArray(value) ? `[${value.map(edn).join(" ")}]` : JSON.stringify(value);
}

function ednMap(entry) {
  const textOf = (name, value) => (name === "type" || name === "f" ? `:${value}` : edn(value));
  return `{${Object.entries(entry)
    .map(([name, value]) => `:${name} ${textOf(name, value)}`)
    .join(", ")}}`;
}

function operationLines(entries) {
  const rows = pairOperations(entries).map((it) => {
    return {
      p: it.process,
      f: it.f,
      k: it.key,
      v: it.input,
      r: it.output,
      c: it.call,
      e: it.isPending ? null : it.return,
    };
  });
  return jsonLines([{ model: "kv" }, ...rows]);
}

/** Porcupine's files are EDN with a `:key`, which the histories of `keyValue` have. AWDIT's have no appends. */
const WRITERS = {
  "history-jsonl": { write: jsonLines },
  "history-jsonl as an array": { write: JSON.stringify },
  "jepsen-json": { write: (entries) => jsonLines(entries.map(jepsen)) },
  "jepsen-edn": { write: (entries) => `[${lines(entries.map(jepsen).map(ednMap))}]` },
  "porcupine-kv-edn": {
    write: (entries) => lines(entries.map(jepsen).map(ednMap)),
    suits: (it) => it === CHECKS.keyValue,
  },
  "jepsen-log": {
    write: (entries) =>
      lines(entries.map(({ process, type, f, value }) => `${process}\t:${type}\t:${f}\t${edn(value)}`)),
    suits: ({ hasResults }) => !hasResults,
    isFixed: true,
  },
  "jsonl-ops": { write: operationLines, suits: ({ readsOperations }) => readsOperations, isFixed: true },
  "awdit-test": { suits: () => false },
};
const OMITTED = [[], ["timeUs"], ["index"], ["index", "timeUs", "error"]];

const unwritten = FORMATS.filter((format) => !(format in WRITERS));
if (unwritten.length > 0) throw new Error(`The table of verdicts cannot write the format ${unwritten}.`);

/** One cell for each form of one history. `isBroken` looks for a run whose check fails. */
export function historyCells(name, check, makeScenario, isBroken) {
  const forms = Object.entries(WRITERS).flatMap(([format, { write, suits = () => true, isFixed }]) =>
    (suits(check) ? OMITTED.slice(0, isFixed ? 1 : undefined) : []).map((omitted) => ({
      title: omitted.length === 0 ? format : `${format} without ${omitted.join(", ")}`,
      textOf: (entries) =>
        write(
          entries.map((entry) => Object.fromEntries(Object.entries(entry).filter(([it]) => !omitted.includes(it)))),
        ),
    })),
  );
  let checking;
  return forms.map(({ title }, i) => ({
    name: `${name} / check of ${title}`,
    decide: async () => {
      checking ??= checkAll(makeScenario(), check, forms, isBroken);
      const { verdict, files } = await checking;
      const { verdict: outcome = "refused", error, format } = files[i];
      return { expected: [verdict], outcome, why: error ?? `read as ${format}` };
    },
  }));
}

async function checkAll(scenario, { flags }, forms, isBroken) {
  const { history, verdict } = await historyOf(scenario, isBroken);
  const entries = writeHistoryJsonl(history)
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));
  const cwd = fileURLToPath(new URL(".", import.meta.url));
  const files = forms.map((_, i) => `history-${i}`);
  for (const [i, { textOf }] of forms.entries()) fs.writeFileSync(cwd + files[i], textOf(entries));
  const words = ["node_modules/seedbed/dist/cli/main.js", "check", ...files, ...flags, "--json"];
  const { stdout, stderr } = spawnSync(process.execPath, words, { cwd, encoding: "utf8", maxBuffer: 1 << 28 });
  if (stdout === "" || "error" in JSON.parse(stdout)) throw new Error(stderr);
  return { verdict, files: JSON.parse(stdout).files };
}

/** It prefers a run with faults, whose history has unknown outcomes. */
async function historyOf(scenario, isBroken) {
  const verdict = isBroken ? "invalid" : "valid";
  for (let seed = 2; seed <= SEEDS.broken; seed++) {
    const { history, result } = await runSeed(scenario, seed);
    if (result.properties.find(({ name }) => name === scenario.checks[0].name)?.verdict === verdict)
      return { history, verdict };
  }
  throw new Error(`No history of ${scenario.name} is ${verdict}.`);
}
