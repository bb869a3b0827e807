// The breakages that a workload's guarantee allows. These cells must hold.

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
