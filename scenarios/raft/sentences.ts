/**
 * Turns Raft's observations into sentences for the explanation of a failure. Each input of a node gets one sentence,
 * which includes all its effects.
 */
import { entries, objectsOf } from "../../checkers/raft/objects.ts";
import type { RaftConfigurationRecord, RaftInput, RaftRecords, RaftView } from "../../checkers/raft/record.ts";
import type { Sentence, Sentences } from "../../run/definition/sentences.ts";
import type { RaftStep } from "../../systems/raft/step.ts";

type Records = Omit<RaftRecords, "raft.step"> & { readonly "raft.step": RaftStep };
type NameOf = (node: number) => string;

/**
 * What is kept for one node between its inputs: its last state, its last printed match indexes, and its protocol steps
 * since the last input.
 */
type Pending = { view: RaftView | null; match: string; steps: RaftStep[] };

const SENT_MAX = 3;

export function raftSentences(): Sentences<Records> & Sentences {
  const hosts = new Map<number, string>();
  const nameOf: NameOf = (node) => hosts.get(node) ?? `node ${node}`;
  const nodes = new Map<string, Pending>();
  const pendingOf = (host: string): Pending =>
    nodes.get(host) ?? nodes.set(host, { view: null, match: "", steps: [] }).get(host)!;
  return {
    "raft.step": (step, host) => {
      hosts.set(step.node, host);
      const [first, index] = step.args;
      const about = [`read ${first}`];
      if (step.name === "serve-read") return { text: `serves read ${first}, confirmed at entry ${index}`, about };
      if (step.name === "drop-read") return { text: `gives up read ${first}`, about };
      pendingOf(host).steps.push(step);
      if (step.name !== "write") return null;
      const [term, vote = 0, , last] = step.args;
      const text = `starts to write its log up to entry ${last}, with term ${term} and ${voteText(vote, nameOf)}`;
      return { text, about: [`entry ${last}`, "log"] };
    },
    "raft.turn": ({ input, sent, after }, host) => {
      const pending = pendingOf(host);
      const before = input.kind === "boot" ? null : pending.view;
      const steps = pending.steps.splice(0);
      pending.view = after;
      const values = valuesOf(after, nameOf);
      const changes = before === null ? [restored(values, after)] : changesOf(before, after, steps, nameOf);
      const match = steps.at(-1)?.match?.map(({ node, index }) => `${nameOf(node)} ${index}`);
      if (match !== undefined && match.join() !== pending.match)
        changes.push({ text: `counts as replicated: ${match.join(", ")}`, about: [] });
      if (steps.length > 0) pending.match = match?.join() ?? "";
      if (input.kind === "wake" && changes.length + sent.length === 0) return null;
      const receivers = new Map<string, string[]>();
      for (const message of sent) {
        const text = inputText(message, nameOf);
        receivers.set(text, [...(receivers.get(text) ?? []), nameOf(message.to)]);
      }
      const sends = [...receivers].map(([text, to]) => {
        const distinct = [...new Set(to)];
        return `sends ${text} to ${distinct.join(", ")}${distinct.length < to.length ? ` (${to.length} messages)` : ""}`;
      });
      const text = inputText(input, nameOf);
      const clauses = [
        "from" in input ? `gets ${text} from ${nameOf(input.from)}` : text,
        ...changes.map((change) => change.text),
        ...sends.slice(0, SENT_MAX),
        ...(sends.length > SENT_MAX ? [`and ${sends.length - SENT_MAX} more`] : []),
      ];
      const about = [...changes.flatMap((change) => change.about), ...objectsOf({ input, sent })];
      return { text: clauses.join("; "), about, values };
    },
    "raft.distrusted": ({ reason }) => `finds its disk damaged: ${reason}`,
    "raft.refused": ({ reason }) => `refuses to take part: ${reason}`,
    "raft.repaired": () => "has repaired its disk from a peer's snapshot",
    "raft.began-again": () => "starts again as a new member",
    "raft.torn-tail-dropped": () => "drops the torn end of its log",
    "raft.torn-segment-dropped": () => "drops a torn segment of its log",
    "raft.install-resumed": () => "resumes the interrupted installation of a snapshot",
    "raft.snapshot-damaged": () => "discards a damaged snapshot that it received",
    "raft.transfer-aborted": () => "gives up a transfer of leadership",
  };
}

function valuesOf(view: RaftView, nameOf: NameOf): { readonly [object: string]: string } {
  const { baseIndex, baseTerm, lastIndex, lastTerm, durableIndex, commit, snapshotIndex } = view;
  const log = lastIndex === baseIndex ? "empty" : `${span(baseIndex + 1, lastIndex)}, the last of term ${lastTerm}`;
  const base = baseIndex === 0 ? "" : `, after entry ${baseIndex} of term ${baseTerm}`;
  return {
    role: `${roleText(view, nameOf)}, ${voteText(view.vote, nameOf)}`,
    log: `${log}${base}, durable index ${durableIndex}, commit index ${commit}`,
    configuration: configurationText(view.configuration),
    snapshot: snapshotIndex === 0 ? "none" : `up to entry ${snapshotIndex}`,
  };
}

function restored(values: { readonly [object: string]: string }, { lastIndex, term }: RaftView): Sentence {
  if (lastIndex + term === 0) return { text: "has an empty log", about: [] };
  const text = Object.entries(values).map(([object, value]) => `${object}: ${value}`);
  return { text: text.join("; "), about: [...Object.keys(values), `entry ${lastIndex}`] };
}

/**
 * Describes how a node's state changed during one input. If log entries were replaced, it mentions the durable index
 * and the configuration even if they are unchanged, because a bug may have left them stale.
 */
function changesOf(before: RaftView, after: RaftView, steps: readonly RaftStep[], nameOf: NameOf): Sentence[] {
  const changes: Sentence[] = [];
  const add = (text: string, ...about: string[]): void => void changes.push({ text, about });
  const role = roleText(after, nameOf);
  if (role !== roleText(before, nameOf)) add(`becomes ${role}`, "role", `term ${after.term}`);
  if (after.vote !== 0 && (after.vote !== before.vote || after.term !== before.term))
    add(`votes for ${nameOf(after.vote)}`, "role", `term ${after.term}`);
  const isInstalled = steps.some(({ name }) => name === "install");
  const written = isInstalled ? [] : steps.flatMap(({ log }) => log ?? []);
  const from = Math.min(...written.map((log) => log.from));
  const isReplaced = isInstalled || from <= before.lastIndex;
  if (isInstalled && before.lastIndex > before.baseIndex)
    add(`discards its log, ${span(before.baseIndex + 1, before.lastIndex)}`, "log", `entry ${before.lastIndex}`);
  else if (from <= before.lastIndex)
    add(
      `truncates ${span(from, before.lastIndex)} (${termOf(from, before)})`,
      "log",
      ...entries(from, before.lastIndex),
    );
  if (from <= after.lastIndex) {
    const listed = written.flatMap((log) =>
      log.entries.flatMap((entry, i) => (entry.configuration ? [log.from + i] : [])),
    );
    const note = listed.length === 0 ? "" : `, a configuration at ${listed.join(", ")}`;
    add(`appends ${span(from, after.lastIndex)} (${termOf(from, after)}${note})`, ...entries(from, after.lastIndex));
  }
  if (after.snapshotIndex !== before.snapshotIndex)
    add(`now has snapshot ${after.snapshotIndex}`, "snapshot", `snapshot ${after.snapshotIndex}`);
  if (after.baseIndex !== before.baseIndex)
    add(`its log now starts after entry ${after.baseIndex} of term ${after.baseTerm}`, `entry ${after.baseIndex}`);
  if (after.durableIndex !== before.durableIndex)
    add(
      `durable index ${before.durableIndex}→${after.durableIndex}`,
      ...entries(before.durableIndex + 1, after.durableIndex),
    );
  else if (isReplaced) add(`durable index stays ${after.durableIndex}`);
  if (after.durableTerm !== before.durableTerm || after.durableVote !== before.durableVote)
    add(
      `has made term ${after.durableTerm} and ${voteText(after.durableVote, nameOf)} durable`,
      `term ${after.durableTerm}`,
    );
  if (after.commit !== before.commit)
    add(`commit index ${before.commit}→${after.commit}`, ...entries(before.commit + 1, after.commit));
  const configuration = configurationText(after.configuration);
  if (configuration !== configurationText(before.configuration)) add(`now uses ${configuration}`, "configuration");
  else if (isReplaced) add(`configuration stays ${configuration}`);
  return changes;
}

function inputText(input: RaftInput, nameOf: NameOf): string {
  const term = "term" in input ? `term ${input.term}` : "";
  switch (input.kind) {
    case "vote":
    case "pre-vote":
      return `${input.kind} request (${term}, last entry ${input.lastIndex} of term ${input.lastTerm}${input.isTransfer ? ", a transfer" : ""})`;
    case "vote-reply":
    case "pre-vote-reply":
      return `${input.isGranted ? "granted" : "refused"} ${input.kind.slice(0, -"-reply".length)} (${term})`;
    case "append": {
      const {
        prevIndex,
        prevTerm,
        entries: { length },
        commit,
      } = input;
      const what = length === 0 ? "empty append" : `append of ${span(prevIndex + 1, prevIndex + length)}`;
      return `${what} (${term}, after entry ${prevIndex} of term ${prevTerm}, commit ${commit})`;
    }
    case "append-reply":
      return input.isSuccess
        ? `ack up to entry ${input.index} (${term})`
        : `rejection of entry ${input.index} (${term}, hint: entry ${input.hintIndex} of term ${input.hintTerm})`;
    case "heartbeat":
      return `heartbeat (${term}, round ${input.round}, commit ${input.commit})`;
    case "heartbeat-reply":
      return `reply to heartbeat round ${input.round} (${term})`;
    case "snapshot-chunk":
      return `chunk of snapshot ${input.snapshotIndex} (${term}, ${input.data.length} bytes at ${input.offset} of ${input.totalBytes})`;
    case "snapshot-reply":
      return `request for snapshot ${input.snapshotIndex} from byte ${input.nextOffset} (${term})`;
    case "read-index":
      return `request to confirm read ${input.context} (${term})`;
    case "read-index-reply":
      return `${input.isConfirmed ? `confirmation at entry ${input.index}` : "refusal"} of read ${input.context} (${term})`;
    case "propose":
      return input.index === 0 ? "refuses a client's command" : "takes a client's command";
    case "read":
      return `begins read ${input.context}`;
    case "transfer":
      return `${input.isStarted ? "agrees" : "refuses"} to hand over to ${nameOf(input.target)}`;
    case "change": {
      const parts = Object.entries(input.change).flatMap(([verb, ids]) =>
        ids?.length ? `${verb} ${ids.join(" ")}` : [],
      );
      return `is asked to ${parts.join(" and ")}${input.refusal === null ? "" : `, and refuses (${input.refusal})`}`;
    }
    default:
      return WORDS[input.kind] ?? `${input.kind} (${term})`;
  }
}

const WORDS: { readonly [kind in RaftInput["kind"]]?: string } = {
  boot: "starts Raft",
  tick: "reaches a timeout",
  wake: "wakes up",
  saved: "completes a sync",
  submit: "submits a command for the leader",
  "snapshot-request": "is asked for a snapshot",
  "snapshot-taken": "takes a snapshot",
  "snapshot-installed": "installs the leader's snapshot",
};

function roleText({ role, term, leader }: RaftView, nameOf: NameOf): string {
  return `${role}${role === "follower" && leader !== 0 ? ` of ${nameOf(leader)}` : ""} in term ${term}`;
}

function voteText(vote: number, nameOf: NameOf): string {
  return vote === 0 ? "no vote" : `a vote for ${nameOf(vote)}`;
}

function configurationText({ voters, outgoing, learners }: RaftConfigurationRecord): string {
  const joint = outgoing.length === 0 ? "" : ` jointly with ${outgoing.join(" ")}`;
  return `voters ${voters.join(" ") || "(none)"}${joint}${learners.length === 0 ? "" : `, learners ${learners.join(" ")}`}`;
}

/** Describes the term of the log entries from index `from` on. Only the term of the last entry is known. */
function termOf(from: number, { lastIndex, lastTerm }: RaftView): string {
  return `${from === lastIndex ? "" : "the last of "}term ${lastTerm}`;
}

function span(from: number, to: number): string {
  return from === to ? `entry ${to}` : `entries ${from}-${to}`;
}
