// The cells that facts must decide: breakages that begin with a fault, and changes of words, start-up and waiting.
import { reasonToAllow } from "./allowed.mjs";
import { hanging, sometimes } from "./breakages.mjs";
import { withFunctions } from "./changes.mjs";
import { outcomeOf, outcomeUnder, SEEDS } from "./runs.mjs";

const SECOND = 1_000_000;
/** It loses no message, so it excuses no call. */
const PAUSE = { kind: "pause", hosts: ["c1"], atUs: 2 * SECOND, forUs: SECOND / 2 };
/** These are called only when a participant boots. */
const AT_BOOT = ["start", "work", "subscribe"];
const WORDS = ["the request timed out", "current transaction is aborted", "connection closed"];

const throwing = (message) => () => {
  throw new Error(message);
};

function once(instead, call) {
  let count = 0;
  return (...args) => (count++ === 0 ? instead : call)(...args);
}

const AFTER_FAULT = {
  "always throws": () => throwing("connection closed"),
  "never returns": hanging,
  "strands one call": (call) => once(hanging(call), call),
};

/** Changes a function from the moment at which its host notices that it was paused. */
function afterPause(definition, name, change) {
  return withFunctions(definition, (functions, host) => {
    let current = functions[name];
    const dueUs = host.clock.monotonicUs() + PAUSE.atUs;
    host.timers.after(PAUSE.atUs + SECOND / 10, () => {
      if (host.clock.monotonicUs() > dueUs + SECOND / 5) current = change(current);
    });
    return { ...functions, [name]: (...args) => current(...args) };
  });
}

function startingSlowly({ server, ...rest }) {
  return { ...rest, server: (host, neighbors) => host.timers.sleep(4 * SECOND).then(() => server(host, neighbors)) };
}

/** The first call of the function takes longer than the workload waits for it. */
function waitingOnce(definition, name) {
  return withFunctions(definition, (functions, host) => {
    const late = (...args) => host.timers.sleep(8 * SECOND).then(() => functions[name](...args));
    return { ...functions, [name]: once(late, functions[name]) };
  });
}

export function factCells(workload, make, definition, all) {
  const names = all.filter((name) => !AT_BOOT.includes(name));
  const cell = (title, isBroken, decide) => ({
    name: `${workload} / facts / ${title}`,
    expected: isBroken ? ["failed", "refused"] : ["held"],
    decide,
  });
  const paused = (title, isBroken, changed) =>
    cell(title, isBroken, () => outcomeUnder(make(changed), [PAUSE], isBroken));
  const breakages = names.flatMap((name) =>
    Object.entries(AFTER_FAULT).map(([title, change]) =>
      paused(`${name} ${title} after a fault`, true, afterPause(definition, name, change)),
    ),
  );
  const name = names.find((each) => reasonToAllow(workload, each, "sometimes throws") === undefined);
  const worded = WORDS.flatMap((words) => {
    const flaky = withFunctions(definition, (it) => ({ ...it, [name]: sometimes(it[name], throwing(words)) }));
    const recovering = afterPause(definition, names[0], (call) => once(throwing(words), call));
    return [
      cell(`${name} sometimes throws "${words}"`, true, () => outcomeOf(make(flaky), SEEDS.broken)),
      paused(`${names[0]} throws "${words}" once after a fault`, false, recovering),
    ];
  });
  // A lock's bounds on its grants would rightly fail these.
  const { grantedWithinUs: _, keptUs: __, ...patient } = definition;
  return [
    ...breakages,
    ...worded,
    cell("the server starts slowly", false, () => outcomeOf(make(startingSlowly(patient)), SEEDS.allowed)),
    paused(`${names[0]} waits for long`, false, waitingOnce(patient, names[0])),
  ];
}
