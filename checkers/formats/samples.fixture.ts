/** A small history in every format, written for these tests. Each has a valid and an invalid form. */
import type { FormatName } from "./read-history.ts";

export type Sample = {
  readonly format: FormatName;
  readonly model: string;
  /** The history in which the last read returns `read`: valid for 2, invalid for 1. */
  readonly text: (read: 1 | 2) => string;
};

type Entry = { readonly process: number; readonly type: string; readonly f: string; readonly value: number | null };

/** Process 0 writes 1 and 2, then process 1 reads. */
function entries(read: number, line: (entry: Entry, index: number) => string): string[] {
  const pair = (process: number, f: string, asked: number | null, value: number): Entry[] => [
    { process, type: "invoke", f, value: asked },
    { process, type: "ok", f, value },
  ];
  return [...pair(0, "write", 1, 1), ...pair(0, "write", 2, 2), ...pair(1, "read", null, read)].map(line);
}

const lines = (each: readonly string[]): string => `${each.join("\n")}\n`;
const fields = ({ process, type, f, value }: Entry): string => `${process}\t:${type}\t:${f}\t${value ?? "nil"}`;

export const SAMPLES: readonly Sample[] = [
  {
    format: "history-jsonl",
    model: "kv",
    text: (read) =>
      lines(entries(read, (entry, index) => JSON.stringify({ index, timeUs: index, ...entry, key: "é" }))),
  },
  {
    format: "jsonl-ops",
    model: "register",
    text: (read) =>
      lines([
        '{"model":"register","ops":3}',
        '{"p":0,"f":"write","v":1,"c":0,"e":1}',
        '{"p":0,"f":"write","v":2,"c":2,"e":3}',
        `{"p":1,"f":"read","r":${read},"c":4,"e":5}`,
      ]),
  },
  {
    format: "jepsen-edn",
    model: "register",
    text: (read) =>
      lines([
        "; a comment ends with its line",
        ...entries(read, (e) => `{:process ${e.process}, :type :${e.type}, :f :${e.f}, :value ${e.value ?? "nil"}}`),
      ]),
  },
  {
    format: "jepsen-json",
    model: "register",
    text: (read) => `[\n${entries(read, (entry) => JSON.stringify(entry)).join(",\n")}\n]\n`,
  },
  { format: "jepsen-log", model: "register", text: (read) => lines(entries(read, fields)) },
  {
    format: "jepsen-log",
    model: "cas-register",
    text: (read) => lines(entries(read, (entry) => `INFO  jepsen.util - ${fields(entry)}`)),
  },
  {
    format: "porcupine-kv-edn",
    model: "kv-append",
    text: (read) =>
      lines(
        entries(read, ({ process, type, f, value }) => {
          const name = f === "read" ? "get" : "put";
          return `{:process ${process}, :type :${type}, :f :${name}, :key "é", :value ${value === null ? "nil" : `"${value}"`}}`;
        }),
      ),
  },
  {
    format: "awdit-test",
    model: "read-committed",
    text: (read) => lines(["w 7 1", "w 8 1", "-----", "w 7 2", "w 8 2", "=====", "r 7 2", `r 8 ${read}`]),
  },
];
