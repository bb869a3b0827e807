/** A completion that contradicts its invocation is refused, in every format that records both and by every model. */
import { expect, it } from "vitest";
import { CHECKERS, checkHistory } from "./check.ts";
import { readHistory } from "./formats/read-history.ts";
import { pairOperations } from "./history.ts";

type Write = (type: string, key: string | undefined) => string;

const ednKey = (key: string | undefined): string => (key === undefined ? "" : `:key "${key}", `);
const WRITERS: Readonly<Record<string, Write>> = {
  "history-jsonl": (type, key) =>
    JSON.stringify({ index: type.length === 2 ? 1 : 0, timeUs: 0, process: 0, type, f: "put", key, value: "v" }),
  "jepsen-json": (type, key) => JSON.stringify({ process: 0, type, f: "put", key, value: "v" }),
  "jepsen-edn": (type, key) => `{:process 0, :type :${type}, :f :put, ${ednKey(key)}:value "v"}`,
};

const historyOf = (format: string, write: Write, invoked: string | undefined, completed: string | undefined) =>
  readHistory([`${write("invoke", invoked)}\n${write("ok", completed)}\n`], { format });

it.each(Object.entries(WRITERS))("%s: a completion may repeat or omit the key, but not change it", (format, write) => {
  for (const invoked of ["A", "", undefined]) {
    const history = historyOf(format, write, invoked, "a");
    const message = 'as in the invocation, found key "a" (entry 1, process 0)';
    expect(() => pairOperations(history.events)).toThrow(message);
    for (const { name } of CHECKERS) expect(() => checkHistory(history, { model: name }), name).toThrow(message);
  }
  for (const completed of ["a", undefined])
    expect(checkHistory(historyOf(format, write, "a", completed), { model: "kv" }).kind).toBe("valid");
});

it("porcupine-kv-edn: a completion may not change the key", () => {
  expect(() => checkHistory(historyOf("porcupine-kv-edn", WRITERS["jepsen-edn"]!, "A", "a"))).toThrow('key "A"');
});

it.each([
  ["register", "0 :invoke :read [1 nil]\n0 :ok :read [2 nil]\n", /key 1/],
  ["set-full", "0 :invoke :add [1 5]\n0 :ok :add [2 5]\n1 :invoke :read [1 nil]\n1 :ok :read [1 []]\n", /key "1"/],
  ["rw-register", "0 :invoke :txn [[:w 1 5]]\n0 :ok :txn [[:w 2 5]]\n", /the keys \[1\], as in the invocation/],
  ["list-append", "0 :invoke :txn [[:r 1 nil]]\n0 :ok :txn [[:r 2 nil]]\n", /found key 2/],
  ["list-append", "0 :invoke :txn [[:r 1 nil]]\n0 :ok :read [[:r 1 nil]]\n", /the completion of "txn"/],
  ["bank", "0 :invoke :transfer nil\n0 :ok :read [1 2]\n", /the completion of "transfer"/],
])("jepsen-log, %s: a key inside the value, or the function, may not change", (model, text, message) => {
  expect(() => checkHistory(readHistory([text]), { model })).toThrow(message);
});

it("a transaction may complete its reads in another order", () => {
  const text = "0 :invoke :txn [[:r 1 nil] [:r 2 nil]]\n0 :ok :txn [[:r 2 nil] [:r 1 nil]]\n";
  expect(checkHistory(readHistory([text]), { model: "multi-register" }).kind).toBe("valid");
});
