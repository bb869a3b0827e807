/** An answer that comes after `timeoutUs` is checked with its real time of return. */
import { expect, test } from "vitest";
import { execute, run } from "../run/execute.ts";
import type { Scenario } from "../run/scenario.ts";
import type { Host } from "../sim/host.ts";
import { counter, keyValue, set, transactions, uniqueIds } from "./index.ts";

const SECOND = 1_000_000;
const INPUT = { seed: "1", settings: { chaosUs: 8 * SECOND }, plan: { format: 1, faults: [] } };

/** Resolves to `right`. The fifth call takes `delayUs`, and with `isWrong` resolves to `wrong`. */
type Reply = <T>(right: T, wrong: T) => Promise<T>;

function alone<F>(functionsOf: (reply: Reply) => F, { delayUs = 3 * SECOND, isWrong = true } = {}) {
  const participant = ({ timers }: Host): F => {
    let calls = 0;
    return functionsOf(async (right, wrong) =>
      ++calls === 5 ? timers.sleep(delayUs).then(() => (isWrong ? wrong : right)) : right,
    );
  };
  return { participant, participants: 1 };
}

type Options = Parameters<typeof alone>[1];

function store(reply: Reply, slow: "read" | "write" | "cas") {
  const values = new Map<string, string>();
  return {
    read: (key: string) => (slow === "read" ? reply(values.get(key), "garbage") : values.get(key)),
    write: (key: string, value: string) => values.set(key, value) && slow === "write" && reply("done", "refused"),
    cas: (key: string, from: string, to: string) => {
      const isEqual = values.get(key) === from;
      if (isEqual) values.set(key, to);
      return slow === "cas" ? reply(isEqual, !isEqual) : isEqual;
    },
  };
}

const TOYS: { readonly [name: string]: (options?: Options) => Scenario } = {
  read: (options) => keyValue({ hasCas: true, ...alone((reply) => store(reply, "read"), options) }),
  set: (options) => {
    const functionsOf = (reply: Reply, all: string[] = []) => ({
      add: (element: string) => all.push(element),
      read: () => reply([...all], ["garbage"]),
    });
    return set(alone(functionsOf, options));
  },
  counter: (options) =>
    counter(alone((reply, sum = 0) => ({ add: (n: number) => (sum += n), read: () => reply(sum, -1) }), options)),
  uniqueIds: (options) => uniqueIds(alone((reply, id = 0) => ({ generate: () => reply(++id, 1) }), options)),
  transactions: (options) => {
    const functionsOf = (reply: Reply, lists = { k0: [], k1: [], k2: [] }) => ({
      transact: (steps) => {
        const results = steps.map(({ f, key, value }) => (f === "read" ? [...lists[key]] : lists[key].push(value)));
        return steps.some(({ f }) => f === "read")
          ? reply(
              results,
              results.map(() => [-1]),
            )
          : results;
      },
    });
    return transactions(alone(functionsOf, options));
  },
};

test.each(Object.entries(TOYS))("a late answer of %s fails if it is wrong, and only then", async (_, toy) => {
  expect((await run(toy(), INPUT)).verdict).toBe("failed");
  expect(await run(toy({ isWrong: false }), INPUT)).toMatchObject({
    verdict: "held",
    operations: { fail: 0, info: 0 },
  });
});

test.each([
  ["write", "fail"],
  ["cas", "ok"],
] as const)("the late outcome of a %s replaces its timeout", async (f, type) => {
  const { history } = await execute(keyValue({ hasCas: true, ...alone((reply) => store(reply, f)) }), INPUT);
  const call = history.filter((event) => event.type === "invoke" && event.f === f)[4]!;
  const ends = history.filter(({ process, index }) => process === call.process && index > call.index);
  expect(ends).toMatchObject([{ type, ...(f === "cas" && { result: expect.any(Boolean) }) }]);
  expect(ends[0]!.timeUs - call.timeUs).toBeGreaterThan(2.9 * SECOND);
});

test("a run waits for an answer that comes long after its last operation, and the trace has the same call", async () => {
  const { verdicts, trace } = await execute(TOYS["read"]!({ delayUs: 60 * SECOND }), INPUT, { isTracing: true });
  const [read] = verdicts.flatMap(({ verdict }) => (verdict.kind === "invalid" ? verdict.evidence.proof : []));
  expect(read).toMatchObject({ output: "garbage" });
  const own = trace.filter(({ action, data }) => action.startsWith("client.") && data!["process"] === read!.process);
  expect(own.map(({ action }) => action)).toEqual(["client.invoke", "client.fail", "client.ok"]);
  expect([own[0]!.timeUs, own[2]!.timeUs]).toEqual([read!.callUs, read!.returnUs]);
});

test("the wait for a call that never returns is bounded in time and in events", async () => {
  const { participant } = alone((reply) => store(reply, "read"), { delayUs: 1_000 * SECOND });
  const common = { hasCas: true, participants: 1, mayWait: ["read"] };
  const idle = await run(keyValue({ ...common, participant }), INPUT);
  expect([idle.verdict, idle.virtualUs < 130 * SECOND]).toEqual(["held", true]);
  const busy = (host: Host) => {
    const tick = (): void => void host.timers.after(2_000, tick);
    return [tick(), participant(host)][1]!;
  };
  const result = await run(keyValue({ ...common, participant: busy }), INPUT);
  expect([result.verdict, result.virtualUs < 40 * SECOND]).toEqual(["held", true]);
});
