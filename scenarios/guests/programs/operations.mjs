const TIMEOUT_MS = 500;

/**
 * Builds a client's `invoke` from one function per operation. An operation that throws or times out has an unknown
 * outcome.
 */
export function invoking(operations) {
  return async ({ f, value }) => {
    let timer;
    const late = new Promise((_, reject) => (timer = setTimeout(() => reject(new Error("no answer")), TIMEOUT_MS)));
    try {
      const result = await Promise.race([operations[f](value), late]);
      return { type: "ok", value: f === "read" ? structuredClone(result) : value };
    } finally {
      clearTimeout(timer);
    }
  };
}
