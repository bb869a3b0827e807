/** XREAD and XREADGROUP, which may block. */
import { type Call, type Commands, reads, writes } from "../command.ts";
import { RedisError, syntaxError } from "../errors.ts";
import { integerOf } from "../numbers.ts";
import { errorReply, NO_ARRAY, type Reply } from "../reply.ts";
import { ID_MAX, idOf, pendingFrom, Stream, type StreamId } from "../stream.ts";
import { advance, deliver, requireGroup } from "./stream-groups.ts";

type Member = { readonly group: string; readonly consumer: string };
type Options = { countMax: number; timeoutMs?: number; member?: Member; isUntracked?: true };
/**
 * A stream to read, starting after the id `after`. Null (">") selects the entries that the group has not delivered yet.
 */
type Source = { readonly key: string; readonly after: StreamId | null };

export const STREAM_READS: Commands = {
  xread: reads(-4, (call, args) => read(call, [...args], false)),
  xreadgroup: writes(-7, (call, args) => read(call, [...args], true)),
};

function read(call: Call, args: string[], isGroup: boolean): Reply {
  const options = takeOptions(args, isGroup);
  const { member, timeoutMs } = options;
  if (timeoutMs !== undefined && call.client.isScript)
    throw new RedisError(
      `ERR ${isGroup ? "xreadgroup" : "xread"} command is not allowed with BLOCK option from scripts`,
    );
  if (args.length % 2 !== 0)
    throw new RedisError("ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.");
  if (isGroup && member === undefined) throw new RedisError("ERR Missing GROUP option for XREADGROUP");
  const keys = args.splice(0, args.length / 2);
  const sources = keys.map((key, i) => ({ key, after: positionOf(call, key, args[i]!, member) }));
  const reply = collect(call, sources, options);
  if (reply !== undefined || timeoutMs === undefined) return reply ?? NO_ARRAY;
  const attempt = (later: Call, key: string): Reply | undefined =>
    (member && lossOf(later, key, member)) ?? collect(later, [sources[keys.indexOf(key)]!], options);
  return call.wait({ keys, timeoutMs, attempt });
}

/** Removes the options from the front of `args`, up to and including STREAMS, and returns them. */
function takeOptions(args: string[], isGroup: boolean): Options {
  const options: Options = { countMax: Infinity };
  while (args.length > 1) {
    const word = args.shift()!.toUpperCase();
    if (word === "STREAMS") return options;
    if (!isGroup && (word === "GROUP" || word === "NOACK"))
      throw new RedisError(`ERR The ${word} option is only supported by XREADGROUP. You called XREAD instead.`);
    if (word === "COUNT") options.countMax = Math.max(0, integerOf(args.shift()!)) || Infinity;
    else if (word === "NOACK") options.isUntracked = true;
    else if (word === "GROUP" && args.length > 1) options.member = { group: args.shift()!, consumer: args.shift()! };
    else if (word === "BLOCK") {
      options.timeoutMs = integerOf(
        args.shift()!,
        () => new RedisError("ERR timeout is not an integer or out of range"),
      );
      if (options.timeoutMs < 0) throw new RedisError("ERR timeout is negative");
    } else break;
  }
  throw syntaxError();
}

function positionOf(call: Call, key: string, text: string, member: Member | undefined): StreamId | null {
  if (member === undefined) {
    const { lastId } = call.db.view("stream", key);
    if (text !== ">") return text === "$" ? lastId : idOf(text);
    throw new RedisError(
      "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.",
    );
  }
  requireGroup(call, key, member.group, " in XREADGROUP with GROUP option");
  if (text !== "$") return text === ">" ? null : idOf(text);
  throw new RedisError(
    "ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty result set.",
  );
}

/** Returns the error for a blocked consumer whose stream or group no longer exists, or undefined if both exist. */
function lossOf({ db }: Call, key: string, { group }: Member): Reply | undefined {
  const stream = db.get(key);
  if (!(stream instanceof Stream)) return errorReply("UNBLOCKED the stream key no longer exists");
  if (stream.groups.has(group)) return undefined;
  return errorReply("NOGROUP the consumer group this client was blocked on no longer exists");
}

function collect(call: Call, sources: readonly Source[], options: Options): Reply | undefined {
  const pairs: [string, Reply][] = [];
  for (const source of sources) {
    const { member, countMax } = options;
    const stream = call.db.view("stream", source.key);
    const ids =
      member === undefined
        ? stream.idsBetween(source.after! + 1n, ID_MAX).slice(0, countMax)
        : consume(call, source, member, options);
    const isHistory = member !== undefined && source.after !== null;
    if (ids.length > 0 || isHistory) pairs.push([source.key, ids.map((id) => stream.replyFor(id))]);
  }
  if (pairs.length === 0) return undefined;
  return call.client.protocol === 2 ? pairs : { kind: "map", pairs };
}

/**
 * Delivers entries to a consumer, and returns their ids: the group's new entries if `after` is null, and otherwise the
 * consumer's pending ones.
 */
function consume(call: Call, { key, after }: Source, { group: name, consumer }: Member, options: Options): StreamId[] {
  const place = requireGroup(call, key, name);
  const { stream, group } = place;
  const isNew = after === null;
  const candidates = isNew
    ? stream.idsBetween(group.lastId + 1n, ID_MAX)
    : pendingFrom(group, after + 1n).flatMap(([id, each]) => (each.consumer === consumer ? [id] : []));
  const ids = candidates.slice(0, options.countMax);
  if (isNew && ids.length === 0) return ids;
  if (!group.consumers.has(consumer)) call.replicate(["XGROUP", "CREATECONSUMER", key, name, consumer]);
  group.consumers.add(consumer);
  if (isNew) advance(call, place, ids.at(-1)!);
  for (const id of ids) {
    if (isNew ? options.isUntracked : !stream.entries.has(id)) continue;
    deliver(call, place, id, { consumer, timeMs: call.nowMs, count: isNew ? 1 : group.pending.get(id)!.count + 1 });
  }
  return ids;
}
