/** The observations of the key-value store in explanations, with those of Raft. */
import type { KvCommandRecord, KvRecords, KvResultRecord } from "../../checkers/kv/record.ts";
import type { RaftRecords } from "../../checkers/raft/record.ts";
import type { Sentence, Sentences } from "../../run/sentences.ts";
import { raftSentences } from "../raft/sentences.ts";

export function kvSentences(): Sentences {
  const raft = raftSentences();
  const keys = new Set<string>();
  const own: Sentences<KvRecords & RaftRecords> = {
    "raft.turn": (turn, host) => {
      const sentence = raft["raft.turn"]!(turn, host) as Sentence | null;
      if (sentence === null || turn.input.kind !== "snapshot-installed") return sentence;
      const replaced = [...keys].map((key) => [key, `as in snapshot ${turn.after.snapshotIndex}`]);
      return { ...sentence, values: { ...sentence.values, ...Object.fromEntries(replaced) } };
    },
    "kv.applied": ({ index, command, result, store }) => {
      const session = `session ${command.kind === "write" ? command.session : index}`;
      const key = command.kind === "write" ? [JSON.stringify(command.write.key)] : [];
      for (const name of key) keys.add(name);
      const state = store && `${store.keys} keys, ${store.sessions} sessions, log time ${store.logTimeUs} us`;
      return {
        text: `applies entry ${index}, ${commandText(command)}; ${resultText(result)}`,
        about: [...key, session, `entry ${index}`],
        values: {
          ...(state && { [`store after entry ${index}`]: state }),
          ...(store && key[0] && { [key[0]]: JSON.stringify(store.value) }),
        },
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
    "kv.session-expired": () => ({ text: "expires idle sessions", about: ["sessions"] }),
    "kv.write-retried": () => "sends its write again",
    "kv.retry-joined": () => "lets a retry wait for the entry of its first attempt",
    "kv.proposal-lost": () => "finds that another leader's entry replaced a client's command",
  };
}

function commandText(command: KvCommandRecord): string {
  if (command.kind === "register") return "a new session";
  const { write, session, sequence } = command;
  const values = write.f === "delete" ? [] : [write.value].flat().map((value) => JSON.stringify(value));
  return `${[write.f, JSON.stringify(write.key), values.join(" → ")].join(" ").trim()} (request ${sequence} of session ${session})`;
}

function resultText(result: KvResultRecord): string {
  if (result.status === "registered") return `opens session ${result.session}`;
  if (result.status === "unknown-session") return "does not know the session";
  if (result.status === "stale-sequence") return "rejects it as an old request";
  if (result.isRepeated) return "recognizes a retry and repeats the result";
  return result.isSwapped ? "takes effect" : "finds another value";
}
