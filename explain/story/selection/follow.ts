/** Collects the steps that involve one value, key or operation throughout a run, without ranking them. */
import type { Evidence } from "../../../checkers/verdict.ts";
import type { Focus } from "../focus/focus.ts";
import { keysOf } from "../focus/key-field.ts";
import { isOfOtherWrite, relevanceOf } from "../focus/relevance.ts";
import type { Links, NamedCall } from "../lines/calls.ts";
import { hasName, involves, type Line } from "../lines/line.ts";

/**
 * Maximum number of steps shown for a lost element. If there are more, a third are taken from the start and two thirds
 * from the end.
 */
const LOSS_STEPS_MAX = 36;
const PLAIN_STEPS_MAX = 20;
/** Number of calls on a lost element's key that are followed, in addition to the call that wrote it. */
const OTHER_CALLS_MAX = 2;

/**
 * Returns the steps of the operation named `word`, or else the steps that contain `word`. If `word` is a value that an
 * operation wrote, it adds later changes of its key, and the losses and loads of its hosts. `textOf` returns a line's
 * full text.
 */
export function following(word: string, lines: readonly Line[], links: Links, textOf: (line: Line) => string): Line[] {
  const call = links.calls.find(({ name }) => name === word);
  if (call !== undefined) return lines.filter((line) => links.callOf(line) === call);
  const carriers = new Set(lines.filter((line) => hasName(textOf(line), word)));
  const keys = links.calls.flatMap(({ input }) => keysOf(word, input));
  const replacing = replacingLines([...carriers], keys, lines);
  return lines.filter((line) => carriers.has(line) || replacing.has(line));
}

/**
 * Returns the steps of the calls that wrote and then failed to read a lost element, and what happened to its key in
 * between.
 */
export function lossLines({ named, proof }: Evidence, lines: readonly Line[], links: Links, focus: Focus): Line[] {
  if (named?.isLost !== true) return [];
  const { values, keys } = named;
  const callsAt = (entries: readonly number[]): NamedCall[] =>
    entries.flatMap((entry) => links.calls.find((call) => call.entries.includes(entry)) ?? []);
  const [writer, ...readers] = callsAt(named.calls);
  if (writer === undefined) return [];
  const has = (text: string, words: readonly string[]): boolean => words.some((word) => hasName(text, word));
  const others = callsAt(proof.map(({ call }) => call)).filter(
    (call) => call !== writer && call.to > writer.from && has(JSON.stringify(call.input), keys),
  );
  const followed = [...new Set([...others, ...readers])].slice(0, OTHER_CALLS_MAX);
  const until = Math.max(writer.to, followed[0]?.to ?? 0);
  const carriers = lines.filter(({ data }) => has(data, values));
  // Nothing can replace a value before it is stored.
  const firstStore = carriers.findIndex(({ changes }) => changes !== undefined);
  const replacing = replacingLines(carriers.slice(Math.max(0, firstStore)), keys, lines);
  const stores = new Map(carriers.toReversed().map((line) => [`${line.host} ${line.changes} ${line.sort}`, line]));
  const firsts = new Set([...stores.values()].filter(({ changes }) => changes !== undefined));
  const written = [...focus.written.keys()];
  const actors = new Set(lines.flatMap((line) => (links.callOf(line) === followed[0] ? line.host : [])));
  // One event may send messages for several client calls. Attribute a message to the followed call only if it has that
  // call's key, or goes to a host that takes part in that call.
  const isOfFollowed = (line: Line): boolean =>
    (!line.message || line.isTrouble || has(line.data, keys) || line.peers.some((peer) => actors.has(peer))) &&
    (has(line.data, keys) || !isOfOtherWrite(line, focus));
  const steps = lines.filter((line) => {
    const call = links.callOf(line);
    if (line.sort === "file" || line.sort === "connection") return false;
    if (call === writer) return line.at <= writer.to || has(line.data, [...values, ...keys]);
    if (call !== undefined && call === followed[0]) return line.at <= call.to && isOfFollowed(line);
    if (call !== undefined && followed.includes(call) && has(line.data, keys)) return line.at <= call.to;
    // A state change that happens after the first read has begun, and has no written value, usually only records a read
    // in a log. It does not explain the loss of a value.
    const isOfRead = line.changes && line.at > (readers[0]?.from ?? Infinity) && !has(line.data, written);
    return firsts.has(line) || (replacing.has(line) && line.at <= until && !isOfRead);
  });
  // For changes made by other calls, also show their requests, which may have been sent long before.
  const foreign = steps.filter(
    (line) => line.changes && ![writer, ...followed].some((call) => call === links.callOf(line)),
  );
  const isRequest = ({ message, peers, data }: Line, { event, host }: Line): boolean =>
    peers.includes(host) &&
    has(data, keys) &&
    message?.deliveries.some(({ at }) => links.eventAt(at) === event) === true;
  const own = new Set(steps);
  const all = lines.filter((line) => own.has(line) || foreign.some((change) => isRequest(line, change)));
  const { isNamed } = relevanceOf(lines, focus);
  const isPlain = (line: Line): boolean =>
    line.sort === "message" && !line.isTrouble && !isNamed(line) && !involves(line, writer.host);
  // If there are too many steps, drop the write's messages between servers that contain neither the written value, nor
  // its key, nor one of its ids.
  const found = all.filter((line) => all.length <= PLAIN_STEPS_MAX || links.callOf(line) !== writer || !isPlain(line));
  const head = LOSS_STEPS_MAX / 3;
  return found.length <= LOSS_STEPS_MAX ? found : [...found.slice(0, head), ...found.slice(head - LOSS_STEPS_MAX)];
}

/**
 * Returns the steps that could have replaced a value after the first line that contains it (`carriers`): changes of its
 * `keys`, and losses and loads at hosts that stored it.
 */
function replacingLines(carriers: readonly Line[], keys: readonly string[], lines: readonly Line[]): Set<Line> {
  const holders = new Set(carriers.flatMap(({ sort, host, changes }) => changes ?? (sort === "stored" ? host : [])));
  const restarted = new Set<string>();
  const isWanted = ({ host, changes, data, loses, sort }: Line): boolean => {
    if (loses === "memory") restarted.add(host);
    const isLoad = sort === "stored" && restarted.delete(host);
    if (holders.has(host) && (loses === "memory" || loses === "data" || isLoad)) return true;
    return changes !== undefined && keys.some((key) => hasName(data, key));
  };
  return new Set(lines.filter((line) => line.at >= (carriers[0]?.at ?? Infinity) && isWanted(line)));
}
