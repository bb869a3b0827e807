/** Turns the observations of the KV store and of Raft into sentences for the explanation of a failure. */
import { compare } from "../../checkers/differences.ts";
import type { KvAppliedRecord, KvRecords } from "../../checkers/kv/record.ts";
import type { RaftRecords } from "../../checkers/raft/record.ts";
import type { Sentence, Sentences } from "../../run/definition/sentences.ts";
import { raftSentences } from "../raft/sentences.ts";

export function kvSentences(): Sentences {
  const raft = raftSentences();
  const keys = new Set<string>();
  /** For each log index, the first host that applied the entry, and that host's state afterwards. */
  const firsts = new Map<number, { readonly host: string; readonly state: Record<string, unknown> }>();
  const own: Sentences<KvRecords & RaftRecords> = {
    "raft.turn": (turn, host) => {
      const sentence = raft["raft.turn"]!(turn, host) as Sentence | null;
      if (sentence === null || turn.input.kind !== "snapshot-installed") return sentence;
      const replaced = [...keys].map((key) => [key, `as in snapshot ${turn.after.snapshotIndex}`]);
      return { ...sentence, values: { ...sentence.values, ...Object.fromEntries(replaced) } };
    },
    "kv.applied": (record, host) => {
      const { index, write, result } = record;
      const session = `session ${record.session}`;
      const key = JSON.stringify(write.key);
      keys.add(key);
      const values = [...(record.values?.() ?? [])].map(([name, value]) => [JSON.stringify(name), value]);
      const state = { ...Object.fromEntries(values), result: resultText(result) };
      const first = firsts.get(index) ?? firsts.set(index, { host, state }).get(index)!;
      const sides = ["here", `at ${first.host}`] as const;
      const { differences } = compare({
        differences: Object.keys({ ...state, ...first.state })
          .filter((name) => state[name] !== first.state[name])
          .map((about) => ({ about, actual: state[about] ?? null, expected: first.state[about] ?? null, sides })),
      });
      const clauses = [commandText(record), resultText(result), ...differences.map(({ text }) => `now ${text}`)];
      const shown = [...differences.map(({ about }) => about).filter((name) => keys.has(name)), key];
      return {
        text: `applies entry ${index}, ${clauses.join("; ")}`,
        about: [...shown, session, `entry ${index}`],
        values: Object.fromEntries(shown.map((name) => [name, JSON.stringify(state[name] ?? null)])),
      };
    },
    "kv.read": ({ key, value, client }) => ({
      text: `answers ${client} that ${JSON.stringify(key)} is ${JSON.stringify(value)}`,
      about: [JSON.stringify(key), client],
      values: { [JSON.stringify(key)]: JSON.stringify(value) },
    }),
  };
  return {
    ...raft,
    ...own,
    "replica.call": (sentence: Sentence) => sentence,
    "kv.write-retried": () => "sends its write again",
    "kv.retry-joined": () => "lets a retry wait for the entry of its first attempt",
  };
}

function commandText({ write, session, sequence }: KvAppliedRecord): string {
  const values = write.f === "delete" ? [] : [write.value].flat().map((value) => JSON.stringify(value));
  return `${[write.f, JSON.stringify(write.key), values.join(" → ")].join(" ").trim()} (request ${sequence} of session ${session})`;
}

function resultText(result: KvAppliedRecord["result"]): string {
  if (result === null) return "refuses it";
  if (result.isRepeated) return "recognizes a retry and repeats the result";
  return result.isSwapped ? "takes effect" : "finds another value";
}
