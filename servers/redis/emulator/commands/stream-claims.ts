/**
 * XCLAIM and XAUTOCLAIM, with which a consumer takes over stream entries that another consumer has not acknowledged.
 */
import { type Call, type Commands, writes } from "../command.ts";
import { RedisError, syntaxError } from "../errors.ts";
import { integerOf } from "../numbers.ts";
import type { Reply } from "../reply.ts";
import { boundOf, formatId, idOf, parseId, pendingFrom, type StreamId } from "../stream.ts";
import { integerFrom } from "./arguments.ts";
import { advance, deliver, type GroupPlace, requireGroup } from "./stream-groups.ts";

type Claim = { consumer: string; idleMsMin: number; timeMs: number; count?: number; isForced?: true; isIdOnly?: true };

/** XAUTOCLAIM looks at this many pending entries for each one that it may return. */
const ATTEMPTS_PER_ENTRY = 10;

export const STREAM_CLAIMS: Commands = { xclaim: writes(-6, claimNamed), xautoclaim: writes(-6, claimIdle) };

function argumentOf(text: string, what: string, command = "XCLAIM"): number {
  return integerOf(text, () => new RedisError(`ERR Invalid ${what} argument for ${command}`));
}

/**
 * Claims one stream entry. Returns a list with its reply, or an empty list if it cannot be claimed. An entry deleted
 * from the stream is removed from the pending list.
 */
function take(call: Call, place: GroupPlace, id: StreamId, claim: Claim): Reply[] {
  const { key, name, stream, group } = place;
  if (!stream.entries.has(id)) {
    if (group.pending.delete(id)) call.replicate(["XACK", key, name, formatId(id)]);
    return [];
  }
  const old = group.pending.get(id);
  if (old === undefined ? !claim.isForced : Math.max(0, call.nowMs - old.timeMs) < claim.idleMsMin) return [];
  const { consumer, timeMs, count = -1 } = claim;
  const next = (old?.count ?? 1) + (claim.isIdOnly ? 0 : 1);
  deliver(call, place, id, { consumer, timeMs, count: count < 0 ? next : count });
  return [claim.isIdOnly ? formatId(id) : stream.replyFor(id)];
}

function claimNamed(call: Call, [key, name, consumer, idle, ...rest]: readonly string[]): Reply {
  const place = requireGroup(call, key!, name!);
  const claim: Claim = { consumer: consumer!, idleMsMin: argumentOf(idle!, "min-idle-time"), timeMs: call.nowMs };
  const ids: StreamId[] = [];
  while (parseId(rest[0] ?? "") !== null) ids.push(idOf(rest.shift()!));
  let lastId = 0n;
  while (rest.length > 0) {
    const option = rest.shift()!;
    const word = option.toUpperCase();
    const number = (): number => argumentOf(rest.shift()!, `${word} option`);
    if (word === "FORCE") claim.isForced = true;
    else if (word === "JUSTID") claim.isIdOnly = true;
    else if (word === "IDLE" && rest.length > 0) claim.timeMs = call.nowMs - number();
    else if (word === "TIME" && rest.length > 0) claim.timeMs = number();
    else if (word === "RETRYCOUNT" && rest.length > 0) claim.count = number();
    else if (word === "LASTID" && rest.length > 0) lastId = idOf(rest.shift()!);
    else throw new RedisError(`ERR Unrecognized XCLAIM option '${option}'`);
  }
  if (claim.timeMs < 0 || claim.timeMs > call.nowMs) claim.timeMs = call.nowMs;
  advance(call, place, lastId);
  return ids.flatMap((id) => take(call, place, id, claim));
}

function claimIdle(call: Call, [key, name, consumer, idle, start, ...rest]: readonly string[]): Reply {
  const idleMsMin = argumentOf(idle!, "min-idle-time", "XAUTOCLAIM");
  const claim: Claim = { consumer: consumer!, idleMsMin, timeMs: call.nowMs };
  const first = boundOf(start!, "start");
  let countMax = 100;
  while (rest.length > 0) {
    const word = rest.shift()!.toLowerCase();
    if (word === "justid") claim.isIdOnly = true;
    else if (word === "count" && rest.length > 0)
      countMax = integerFrom(1, rest.shift()!, "COUNT must be > 0", 2 ** 59);
    else throw syntaxError();
  }
  const place = requireGroup(call, key!, name!);
  const ids = pendingFrom(place.group, first).map(([id]) => id);
  const claimed: Reply[] = [];
  const deleted: Reply[] = [];
  for (let i = 0; i < countMax * ATTEMPTS_PER_ENTRY && claimed.length + deleted.length < countMax; i++) {
    const id = ids.shift();
    if (id === undefined) break;
    if (!place.stream.entries.has(id)) deleted.push(formatId(id));
    claimed.push(...take(call, place, id, claim));
  }
  return [formatId(ids[0] ?? 0n), claimed, deleted];
}
