// The table of verdicts: the correct system of each workload, crossed with breakages of each of its functions and with
// harmless changes, and with gross defects of its server. A cell has a name, the outcomes that are right, and a
// function that finds its outcome.
import * as fs from "node:fs";
import { go } from "seedbed/guests";
import * as workloads from "seedbed/workloads";
import { reasonToAllow } from "./allowed.mjs";
import { BREAKAGES, broken } from "./breakages.mjs";
import { CHANGES, withFunctions } from "./changes.mjs";
import * as correct from "./correct.scenario.mjs";
import { factCells } from "./facts.mjs";
import { applicationCells, grossCells } from "./gross.mjs";
import { CHECKS, historyCells } from "./histories.mjs";
import { outcomeOf, runSeed, SEEDS } from "./runs.mjs";

/** All workloads call these through the same code, so they are broken only in one. */
const COMMON = { names: ["start", "atRest", "state"], workload: "keyValue" };
/**
 * These are no functions of a workload; only a server has `seedbedFaults`. An action may throw or take long, and is
 * covered by actions.test.ts.
 */
const OTHER_NAMES = ["actions", "seedbedFaults", "then"];
/** A broken system waits for its deadline and its overtime. */
const SHORT = { withinUs: 30_000_000, limits: { overtimeUs: 1_000_000 } };
const SILENT = ["does nothing", "returns a wrong value"];

/** A host on which nothing happens, to see what a participant returns. */
const idle = new Proxy(() => idle, { get: (_, name) => (name === Symbol.toPrimitive ? () => 0 : idle) });

export async function cellsOf({ hasGo }) {
  const complete = ({ stress: _, ...definition }) => ({ ...SHORT, ...definition });
  const systems = { ...correct };
  const [guests, inGo] = [await examplesIn("guest"), hasGo ? await examplesIn("go") : {}];
  const cells = Object.entries(workloads).flatMap(([workload, make]) => {
    if (systems[workload]?.workload !== workload)
      throw new Error(`workloads/fixtures/correct.scenario.mjs has no system for ${workload}.`);
    if (guests[workload] === undefined) throw new Error(`examples/workloads has no toy for ${workload}.`);
    const definition = complete(systems[workload].definition);
    const names = functionsOf(workload, Object.keys(definition.participant(idle)));
    const having = (name, breakage) => withFunctions(definition, (functions) => broken(functions, name, breakage));
    const plain = (name, breakage) => make(having(name, breakage));
    const forms = Object.entries(CHANGES).map(([form, change]) => ({
      form,
      names,
      build: (name, breakage) => change(make, having(name, breakage)),
    }));
    const examples = [guestForm(guests[workload]), ...(inGo[workload] ? [goForm(inGo[workload])] : [])];
    for (const { definitionOf, ...example } of examples)
      forms.push({ ...example, build: (...given) => make(complete(definitionOf(...given))) });
    return [
      { name: `${workload} / has every function`, expected: ["complete"], decide: () => lacksOf(make, definition) },
      runCell(workload, "plain", plain),
      ...names.flatMap((name) => Object.keys(BREAKAGES).map((it) => runCell(workload, "plain", plain, name, it))),
      ...forms.flatMap((form, i) => changedCells(workload, form, i)),
      ...factCells(workload, make, definition, names),
      ...checkCells(workload, names, plain),
      ...grossCells(workload, make, definition),
    ];
  });
  return [...cells, ...applicationCells()];
}

function functionsOf(workload, names) {
  const isOwn = (name) => !COMMON.names.includes(name) || (workload === "replicas" && name === "state");
  return names.filter((name) => !OTHER_NAMES.includes(name) && (isOwn(name) || workload === COMMON.workload));
}

function runCell(workload, form, build, name, breakage) {
  const reason = name && reasonToAllow(workload, name, breakage, form);
  const kind = name === undefined ? "correct" : reason ? "allowed" : "broken";
  return {
    name: `${workload} / ${form} / ${name === undefined ? "correct" : `${name} ${breakage}`}`,
    expected: kind === "broken" ? ["failed", "refused"] : ["held"],
    decide: async () => ({ why: reason, ...(await outcomeOf(build(name, breakage), SEEDS[kind])) }),
  };
}

/** The correct system, and one breakage of each function. The breakages take turns among functions and forms. */
function changedCells(workload, { form, names, build, breakages = Object.keys(BREAKAGES) }, turn) {
  const cells = names.map((name, i) => {
    const forbidden = breakages.filter((breakage) => reasonToAllow(workload, name, breakage) === undefined);
    return runCell(workload, form, build, name, forbidden[(turn + i + workload.length) % forbidden.length]);
  });
  return [runCell(workload, form, build), ...cells];
}

function checkCells(workload, names, plain) {
  if (plain().checks.length === 0) return [];
  if (CHECKS[workload] === undefined) throw new Error(`histories.mjs does not say how to check ${workload}.`);
  const cells = (title, ...given) =>
    historyCells(`${workload} / ${title}`, CHECKS[workload], () => plain(...given), given.length > 0);
  const own = names.filter((name) => !COMMON.names.includes(name));
  const silentOf = (name) => SILENT.findLast((breakage) => reasonToAllow(workload, name, breakage) === undefined);
  return [...cells("correct"), ...own.flatMap((name) => cells(`${name} ${silentOf(name)}`, name, silentOf(name)))];
}

/** A workload looks up each of its functions, also the optional ones, when a participant starts. */
async function lacksOf(make, definition) {
  const missing = new Set();
  const get = (functions, name) => {
    if (!(name in functions)) missing.add(name);
    return functions[name];
  };
  await runSeed(make(withFunctions(definition, (functions) => new Proxy(functions, { get }))), 1);
  const names = [...missing].filter((it) => typeof it === "string" && ![...COMMON.names, ...OTHER_NAMES].includes(it));
  return { outcome: names.length === 0 ? "complete" : "incomplete", why: names.join(", ") };
}

/** The toys that `init --workload` writes, by workload. */
async function examplesIn(folder) {
  const base = new URL(`${folder}/`, import.meta.url);
  const examples = {};
  for (const file of fs.readdirSync(base).filter((name) => name.endsWith(".scenario.mjs"))) {
    const { toy } = await import(new URL(file, base));
    examples[toy.workload] = { ...toy, base };
  }
  return examples;
}

const envOf = (name = "", breakage = "") => ({ FUNCTION: name, BREAKAGE: breakage });
const namesIn = (file, pattern) => [...fs.readFileSync(file, "utf8").matchAll(pattern)].map(([, name]) => name);

function guestForm({ workload, definition, base }) {
  const { participant, server } = definition;
  const file = new URL(`${participant}.breakable.mjs`, base);
  return {
    form: "guest",
    names: functionsOf(workload, namesIn(new URL(participant, base), /^export (?:const|(?:async )?function) (\w+)/gm)),
    definitionOf: (...given) => ({
      ...definition,
      ...(server && { server: new URL(server, base) }),
      participant: { file, root: new URL("..", base).pathname, env: envOf(...given) },
    }),
  };
}

function goForm({ definition, base }) {
  const source = new URL(definition.participant, base);
  return {
    form: "Go",
    names: namesIn(new URL(`${source}/main.go`), /:= broken\("(\w+)"\)/g),
    breakages: Object.keys(BREAKAGES).filter((breakage) => breakage !== "returns a wrong value"),
    definitionOf: (...given) => ({ ...definition, participant: go(source, { env: envOf(...given) }) }),
  };
}
