// The breakages that a workload's guarantee allows. These cells must hold.
import { DEFECTS } from "./defects.mjs";

const ALLOWED = [
  {
    reason: "The call takes effect, and the workload does not use its result.",
    breakages: ["returns a wrong value"],
    functions: {
      keyValue: ["write", "start"],
      set: ["add"],
      counter: ["add"],
      replicas: ["edit", "remove", "update", "updateItem"],
      pubSub: ["publish", "subscribe"],
      queue: ["enqueue", "work"],
      lock: ["release"],
    },
  },
  {
    reason: "The guarantee is that no term has two leaders. Terms need not rise, so any distinct numbers will do.",
    breakages: ["returns a wrong value"],
    functions: { election: ["token"] },
  },
  {
    reason: "After an error, it is called again, as it is after any other result that means not yet.",
    breakages: ["sometimes throws"],
    functions: { keyValue: ["atRest"] },
  },
  {
    reason: "To throw is one way to report that the lock was not free, and it is soon called again.",
    breakages: ["sometimes throws"],
    functions: { lock: ["acquire"] },
  },
  {
    reason: "It starts a worker or a subscriber, and need not return.",
    breakages: ["never returns", "sometimes never returns"],
    functions: { pubSub: ["subscribe"], queue: ["work"] },
  },
  {
    reason: "If it throws, the process restarts, and calls it again.",
    breakages: ["sometimes throws"],
    functions: { keyValue: ["start"], pubSub: ["subscribe"], queue: ["work"] },
  },
  {
    reason: "The correct system has nothing to set up, and nothing is wrong with it at rest.",
    breakages: ["does nothing"],
    functions: { keyValue: ["start", "atRest"] },
  },
  {
    reason: "The example's lease ends by itself, so the lock is still granted, and to one holder at a time.",
    breakages: ["does nothing"],
    functions: { lock: ["release"] },
    form: "Go",
  },
];

/** Undefined if the guarantee forbids the breakage. */
export function reasonToAllow(workload, name, breakage, form) {
  const ofForm = ALLOWED.filter((it) => it.form === undefined || it.form === form);
  return ofForm.find((it) => it.breakages.includes(breakage) && it.functions[workload]?.includes(name))?.reason;
}

const WITH_DEFAULTS = ["defaults", "in a participant"];

/**
 * The gross defects (defects.mjs) that a guarantee allows, in the given `forms` of a test or else in all. With
 * `mayFail`, the defect also has rare effects that the guarantee forbids.
 */
const ALLOWED_DEFECTS = [
  {
    reason: "The guarantee is about the views after healing, which the members rebuild with their next heartbeats.",
    defects: [DEFECTS.losesAll, DEFECTS.losesLast],
    workloads: ["membership"],
  },
  {
    reason: "The limiter stores nothing, and admits no call in the first window after a restart.",
    defects: [DEFECTS.losesLast],
    workloads: ["rateLimit"],
  },
  {
    reason: 'The default guarantee, "best-effort", allows messages to be lost.',
    defects: [DEFECTS.losesAll, DEFECTS.losesLast],
    workloads: ["pubSub"],
    forms: WITH_DEFAULTS,
  },
  {
    reason:
      'The default guarantee, "notice", allows two holders for a second after a fault, and the old lease ends by then.',
    defects: [DEFECTS.losesAll, DEFECTS.losesLast],
    workloads: ["lock", "election"],
    forms: WITH_DEFAULTS,
    // The server may issue a token again, and then renew the leases of both its holders.
    mayFail: true,
  },
];

/** Undefined if the guarantee forbids the defect. */
export function allowanceOf(workload, defect, form) {
  return ALLOWED_DEFECTS.find(
    (it) => it.workloads.includes(workload) && it.defects.includes(defect) && (it.forms?.includes(form) ?? true),
  );
}
