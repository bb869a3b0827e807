import { expect, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { LostUpdates } from "./lost-updates.ts";

type Program = {
  readonly initial?: string;
  /** The new value, from the value read and the number of the request. `stored` is the value under the row lock. */
  readonly write: (read: string, n: number, stored: string) => string | number;
  readonly isPooled?: boolean;
  readonly isAtomic?: boolean;
  /** After a concurrent change: read again, as with a lock or a retry, or write and roll back. */
  readonly onConflict?: "read" | "roll back";
  /** Every third request is sent twice. */
  readonly isRepeated?: boolean;
  readonly requested?: (n: number) => string;
};

/** Bursts of up to three requests, whose reads and writes interleave at random. */
function verdictOf(program: Program, seed: number) {
  const { initial = "0", write, isPooled, isAtomic, onConflict, isRepeated, requested = () => "1" } = program;
  const random = new Random(String(seed), "schedule");
  const check = new LostUpdates();
  const words = new Map<number, Set<string>>();
  let [stored, timeUs, transactions, n] = [initial, 0, 0, 0];
  for (let burst = 0; burst < 15; burst++) {
    timeUs += 2_000_000;
    const numbers = isRepeated && burst % 3 === 0 ? [++n, n] : Array.from({ length: random.between(1, 3) }, () => ++n);
    const open = numbers.map((number) => ({ number, transaction: ++transactions, read: null as string | null }));
    const add = (access: object) => {
      words.set(++timeUs, new Set(numbers.map(requested)));
      const common = { client: "api:1", table: "t", row: "id = 1" };
      check.add({ ...common, ...access } as never, { host: "db", incarnation: 1, timeUs, isQuarantined: false });
    };
    while (open.length > 0) {
      const request = random.pick(open);
      const isStale = request.read !== stored;
      if (request.read === null || (isStale && onConflict === "read")) {
        request.read = stored;
        add({ type: "read", transaction: isPooled ? ++transactions : request.transaction, cells: { n: stored } });
        continue;
      }
      const { transaction } = request;
      const value = String(write(request.read, request.number, stored));
      const cells = { before: { n: stored }, after: { n: value }, supplied: isAtomic ? [] : ["n"] };
      add({ type: "update", transaction, sql: `UPDATE t SET n = '${value}'`, ...cells });
      open.splice(open.indexOf(request), 1);
      if (isStale && onConflict === "roll back") continue;
      stored = value;
      add({ type: "commit", transaction });
    }
  }
  return check.verdict((at) => words.get(at)!);
}

const SEEDS = Array.from({ length: 20 }, (_, i) => i);
const increment = (read: string) => Number(read) + 1;

const WRONG: { [name: string]: Program } = {
  counter: { write: increment },
  "counter through a pool": { write: increment, isPooled: true },
  "price with cents": { initial: "1000", write: (read) => Number(read) - 0.1 },
  "amount from the request": { write: (read, n) => Number(read) + n, requested: String },
  list: { initial: "[]", write: (read, n) => JSON.stringify([...JSON.parse(read), `w${n}w`]) },
  "counter in a document": { initial: '{"a": 7, "n": 0}', write: (read) => `{"a": 7, "n": ${JSON.parse(read).n + 1}}` },
};

test.each(Object.keys(WRONG))("a lost update is found: %s", (name) => {
  const found = SEEDS.filter((seed) => verdictOf(WRONG[name]!, seed).kind === "invalid");
  expect(found.length).toBeGreaterThan(SEEDS.length / 2);
});

const CORRECT: { [name: string]: Program } = {
  "atomic, with a floor": { initial: "9", isAtomic: true, write: (_, __, stored) => Math.max(0, Number(stored) - 1) },
  "lock or retry": { write: increment, onConflict: "read" },
  "version check through a pool": { write: increment, onConflict: "read", isPooled: true },
  "rolled back": { write: increment, onConflict: "roll back" },
  "last writer wins, with the request's number": { write: (_, n) => n, requested: String, isRepeated: true },
  "last writer wins, with a multiple of it": { write: (_, n) => 100 * n, requested: String, isRepeated: true },
  "last writer wins, with a word": { write: (_, n) => `w${n}w`, isPooled: true, isRepeated: true },
  "three states": { write: (_, n) => n % 3, isPooled: true },
  "a total that is counted under the lock": { write: (_, __, stored) => increment(stored), requested: () => "2" },
};

test.each(Object.keys(CORRECT))("no lost update is reported: %s", (name) => {
  expect(SEEDS.filter((seed) => verdictOf(CORRECT[name]!, seed).kind !== "valid")).toEqual([]);
});

test("the evidence has the time of the overwriting commit", () => {
  const { timeUs, details } = verdictOf({ write: increment }, 1).evidence;
  expect(timeUs).toBe(details.overwriting.write.timeUs + 1);
});

test("the evidence names the column, the row and the values", () => {
  expect(verdictOf({ write: increment }, 1).evidence.lines[0]).toMatch(
    /^a committed change of t\.n .*: in the row with id = 1, B read (\d+), A changed \1 to (\d+), and B wrote \2\.$/,
  );
});
