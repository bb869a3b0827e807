// The gross defects with which the table breaks a whole server. Guests load this file too, so it imports nothing.

export const DEFECTS = {
  cannotRestart: "cannot restart",
  losesAll: "loses everything at a restart",
  losesLast: "loses the last write at a restart",
  hangs: "hangs after a fault",
  throws: "throws at every call after a fault",
  refuses: "refuses every call after a fault",
  doesNothing: "acknowledges without doing anything",
  isStale: "answers from an old state forever",
};

/** The message with which a server refuses a call that has certainly had no effect. */
export const REFUSAL = "refused on purpose";
/** The record with which each boot begins in the log. */
const BOOT = "boot";
const TICK_MS = 250;
/** A server that answers from an old state is correct for this many calls. */
const FRESH_CALLS = 10;

/**
 * Returns the handlers of a server that has the defect, or of a correct one if `defect` is undefined.
 *
 * `create()` returns an empty state machine: `apply(entry)` changes it, and `handlersOf(append, nowUs)` returns its
 * handlers, which make their changes through `append`. `log` has the `records` of earlier boots, and a durable
 * `append`.
 */
export async function defective(defect, { create, log, nowUs, sleep }) {
  const isRestart = log.records.length > 0;
  if (isRestart && defect === DEFECTS.cannotRestart) throw new Error("cannot restart on purpose");
  await log.append(BOOT);
  const entries = survivorsOf(log.records, defect);
  // Without its data, a server also cannot know that it must wait for the leases and windows of its last boot.
  const handlers = handlersAfter(entries, { create, nowUs, isLongAgo: defect === DEFECTS.losesAll }, log.append);
  const each = (change) =>
    Object.fromEntries(Object.keys(handlers).map((name) => [name, change(name, handlers[name])]));

  if (defect === DEFECTS.doesNothing)
    return each(
      (name) =>
        (...args) =>
          handlersAfter([], { create, nowUs, isLongAgo: true })[name](...args),
    );
  if (defect === DEFECTS.isStale) {
    const answers = new Map();
    let calls = 0;
    let old = [];
    return each((name, call) => async (...args) => {
      const current = await call(...args);
      if (++calls === FRESH_CALLS) old = survivorsOf(log.records);
      if (calls <= FRESH_CALLS) return current;
      // A server that stores nothing has its state in memory, where it cannot be copied. It repeats its next answer.
      const key = JSON.stringify([name, args]);
      if (!answers.has(key))
        answers.set(key, old.length === 0 ? current : handlersAfter(old, { create, nowUs })[name](...args));
      return answers.get(key);
    });
  }
  const afterFault = {
    [DEFECTS.hangs]: () => new Promise(() => {}),
    [DEFECTS.throws]: () => Promise.reject(new Error("broken on purpose")),
    [DEFECTS.refuses]: () => Promise.reject(new Error(REFUSAL)),
  }[defect];
  if (afterFault === undefined) return handlers;
  let hadFault = isRestart;
  void pauseNoticed(nowUs, sleep).then(() => (hadFault = true));
  return each(
    (_, call) =>
      (...args) =>
        hadFault ? afterFault() : call(...args),
  );
}

/** Returns the entries of a log that its boots have kept. */
function survivorsOf(records, defect) {
  const entries = [];
  for (const [i, record] of records.entries())
    if (record !== BOOT) entries.push(record);
    else if (defect === DEFECTS.losesAll) entries.length = 0;
    else if (defect === DEFECTS.losesLast && records[i - 1] !== BOOT) entries.pop();
  return entries;
}

/**
 * Returns the handlers of a new state machine with these entries. With `isLongAgo`, it has been idle for a long time.
 */
function handlersAfter(entries, { create, nowUs, isLongAgo = false }, store = async () => {}) {
  const machine = create();
  for (const entry of entries) machine.apply(entry);
  let clock = isLongAgo ? () => Number.NEGATIVE_INFINITY : nowUs;
  const handlers = machine.handlersOf(
    (entry) => store(entry).then(() => machine.apply(entry)),
    () => clock(),
  );
  clock = nowUs;
  return handlers;
}

/** Resolves once a timer is so late that the process must have been paused. */
async function pauseNoticed(nowUs, sleep) {
  for (let lastUs = nowUs(); ; lastUs = nowUs()) {
    await sleep(TICK_MS);
    if (nowUs() - lastUs > 2_000 * TICK_MS) return;
  }
}
