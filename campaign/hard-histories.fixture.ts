/** A total whose history is hard to refute, because many additions get no answer. */
import { rpc } from "../systems/kit/rpc.ts";
import { workload } from "../workloads/index.ts";

const api = rpc(7000, ["add", "get"]);
export const CALM = { hasFaults: false, healing: "all", hasVolleys: false, loadFactor: 1 };

/** After `wrongFromUs`, the total of the key "a" is read as -1. One addition in `lostEach` throws instead. */
export function totals({ wrongFromUs = Infinity, lostEach = 4, keys = ["a"], ...fields }) {
  const server = (host) => {
    const [sums, startUs] = [{ a: 0, b: 0 }, host.clock.monotonicUs()];
    api.serve(host, {
      add(key, amount) {
        if (amount % lostEach === 0) throw new Error("lost");
        sums[key] += amount;
      },
      get: (key) => (key === "a" && host.clock.monotonicUs() - startUs > wrongFromUs ? -1 : sums[key]),
    });
  };
  return workload({
    stress: false,
    expectedErrors: ["lost"],
    server,
    participant: (host) => api.client(host, "n1"),
    writes: { add: (random) => [random.pick(keys), random.between(1, 100_000)] },
    reads: { get: (random) => [random.pick(keys)] },
    model: {
      initial: () => ({ sum: 0 }),
      keyOf: ({ args }) => args[0],
      add: (state, _key, amount) => void (state.sum += amount),
      get: (state) => state.sum,
    },
    ...fields,
  });
}
