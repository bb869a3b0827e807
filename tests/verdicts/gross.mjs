// The cells of gross defects (defects.mjs). Each test has the default faults, and says only that its data must last.
import { compose, openJournal, remembers } from "seedbed";
import { application } from "seedbed/services";
import { uniqueIds } from "seedbed/workloads";
import { allowanceOf } from "./allowed.mjs";
import { withFunctions } from "./changes.mjs";
import { DEFECTS, defective, REFUSAL } from "./defects.mjs";
import { outcomeOfCampaign, SEEDS } from "./runs.mjs";

/** The fields that a workload requires, and those that shorten the table's runs. */
const REQUIRED = "server participant durable withinUs limits writes reads model overlapUs limit windowUs".split(" ");
/** The functions that a test may leave out. */
const OPTIONAL = "start atRest state cas token leader remove update updateItem readRecords readServer isSettled".split(
  " ",
);
/** These functions report a refusal by returning false. Any other returns "refused". */
const ASKING = ["acquire", "admit"];

const filtered = (record, keeps) => Object.fromEntries(Object.entries(record).filter(([name]) => keeps(name)));

function withDefaults(definition) {
  return withFunctions(
    filtered(definition, (field) => REQUIRED.includes(field)),
    (functions) => filtered(functions, (name) => !OPTIONAL.includes(name)),
  );
}

/** The first participant is also the server. */
function inParticipant({ server, participant, ...rest }) {
  const both = async (host, neighbors) => {
    if (host.name === "n1") await server(host, neighbors);
    return participant(host, neighbors);
  };
  return { ...rest, participant: both };
}

/** The other part is correct, and needs no storage. */
function asPart(tested, { withinUs, limits }) {
  const participant = (host) => {
    let count = 0;
    return { generate: () => `${host.name}.${host.boot.incarnation}.${++count}` };
  };
  const other = uniqueIds({ withinUs, limits, durable: true, server: () => {}, participant });
  return compose({ name: "both", title: "both", parts: { other, tested }, network: tested.network });
}

/** The forms of a test. `fits` limits a form to some workloads. */
const FORMS = {
  defaults: { build: (make, definition) => make(withDefaults(definition)) },
  "all options": { build: (make, definition) => make(definition) },
  "in a participant": {
    // `membership` kills a participant for good, which may be the one that serves.
    fits: (workload) => workload !== "membership",
    build: (make, definition) => make(inParticipant(withDefaults(definition))),
  },
  composition: {
    fits: (workload) => workload === "keyValue" || workload === "queue",
    build: (make, definition) => asPart(make(withDefaults(definition)), definition),
  },
};

function withDefect({ faults: _, server: { api, create }, ...definition }, defect) {
  const server = async (host) => {
    const records = [];
    const journal = await openJournal(host, { apply: (record) => void records.push(record), snapshot: () => records });
    const handlers = await defective(defect, {
      create,
      log: { records, append: (record) => journal.append(record) },
      nowUs: () => host.clock.monotonicUs(),
      sleep: (ms) => host.timers.sleep(ms * 1_000),
    });
    api.serve(host, handlers);
  };
  const broken = { ...definition, server, durable: true };
  return defect === DEFECTS.refuses ? withFunctions(broken, reportingRefusals) : broken;
}

/** Makes the functions report the server's refusals in the way that a workload expects, instead of throwing. */
function reportingRefusals(functions) {
  const reporting =
    (name, call) =>
    (...args) => {
      const result = call(...args);
      const report = (error) =>
        error.message.includes(REFUSAL) ? !ASKING.includes(name) && "refused" : Promise.reject(error);
      return result instanceof Promise ? result.catch(report) : result;
    };
  return Object.fromEntries(Object.entries(functions).map(([name, call]) => [name, reporting(name, call)]));
}

/** Returns a cell for the correct system, and one for each defect. */
function cellsOf(workload, form, build) {
  return [undefined, ...Object.values(DEFECTS)].map((defect) => {
    const { reason, mayFail } = allowanceOf(workload, defect, form) ?? {};
    const mustFail = defect !== undefined && reason === undefined;
    return {
      name: `${workload} / gross / ${form} / ${defect ?? "correct"}`,
      expected: mayFail ? ["held", "failed"] : [mustFail ? "failed" : "held"],
      decide: async () => {
        const { outcome, why = reason } = await outcomeOfCampaign(
          build(defect),
          mustFail ? SEEDS.gross : SEEDS.correct,
        );
        return { outcome, why };
      },
    };
  });
}

export function grossCells(workload, make, definition) {
  return Object.entries(FORMS).flatMap(([form, { fits = () => true, build }]) =>
    fits(workload) ? cellsOf(workload, form, (defect) => build(make, withDefect(definition, defect))) : [],
  );
}

export function applicationCells() {
  return cellsOf("application", "defaults", (defect = "") =>
    application({
      name: "items",
      hosts: { api: { entry: "./items.server.mjs", port: 3000, env: { DEFECT: defect } } },
      requests: { "POST /items": { body: { id: "$id" } }, "GET /items": {} },
      checks: [remembers({ write: "POST /items", read: "GET /items", keeps: "all" })],
    }),
  );
}
