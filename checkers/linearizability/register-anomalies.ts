/**
 * Identifies named anomalies, such as a stale read, in the history of one register. Each rule is a complete proof from
 * two or three operations and the writes of their values, so it does not depend on the algorithm that rejected the
 * history.
 */
import { type Operation, type PlainJson, show } from "../history.ts";
import { isSameValue } from "../values.ts";
import type { Anomaly } from "./model.ts";

/** The value that an operation observed in the register, and the value that it stored. */
export type Access = {
  readonly operation: Operation;
  /** The value that the operation observed: the result of a read, or the expected value of a successful cas. */
  readonly found?: PlainJson;
  /** The expected value of a cas whose comparison failed, which the register therefore did not hold. */
  readonly missed?: PlainJson;
  /** The value that the operation wrote, or may have written if it is pending. */
  readonly wrote?: PlainJson;
};

type Register = { readonly init: PlainJson; readonly accesses: readonly Access[]; readonly proof: readonly Access[] };
type Rule = (access: Access, register: Register) => Anomaly | undefined;

/**
 * Maximum number of a proof's operations that are examined for anomalies, because each is compared with the whole
 * history.
 */
const SUSPECTS_MAX = 16;

/**
 * Returns a named anomaly, such as a stale read, that involves an operation of `proof`. Undefined if no rule applies.
 */
export function registerAnomaly(
  init: PlainJson,
  accesses: readonly Access[],
  proof: readonly Operation[],
): Anomaly | undefined {
  const ids = new Set(proof.slice(-SUSPECTS_MAX).map(({ id }) => id));
  const register = { init, accesses, proof: accesses.filter(({ operation }) => ids.has(operation.id)) };
  for (const rule of [unwritten, twoWinners, overwritten, disagreeing, refused]) {
    for (const access of register.proof) {
      const anomaly = rule(access, register);
      if (anomaly !== undefined) return anomaly;
    }
  }
  return undefined;
}

const unwritten: Rule = (access, register) => {
  const { found, operation } = access;
  if (found === undefined || isSameValue(found, register.init)) return undefined;
  const writes = writesOf(found, register).filter((write) => write !== access);
  const [first] = writes;
  if (first === undefined)
    return named("value never written", `${finding(access)}, which no completed or pending operation wrote`, [access]);
  if (writes.some((write) => write.operation.call < operation.return)) return undefined;
  const later = `${gap(operation, first.operation)}later`;
  const text = `${finding(access)}, although ${whose(first, access)} ${what(first)} began only ${later}`;
  return named("read from the future", text, [access, first]);
};

const twoWinners: Rule = (access, register) => {
  const { found } = access;
  const replaces = (each: Access): boolean =>
    is(each.found, found) && each.wrote !== undefined && !is(each.wrote, found);
  if (found === undefined || !replaces(access)) return undefined;
  const other = register.accesses.find((each) => each !== access && replaces(each));
  const sources = writesOf(found, register).length + Number(isSameValue(found, register.init));
  if (other === undefined || sources !== 1) return undefined;
  const [first, second] = other.operation.call < access.operation.call ? [other, access] : [access, other];
  const text =
    `${who(first)} replaced ${show(found)}${at(first)} by ${show(first.wrote)}, and ${who(second)} replaced it by ` +
    `${show(second.wrote)}, although nothing wrote ${show(found)} again`;
  return named("two winners of a cas", text, [second, first]);
};

const overwritten: Rule = (access, register) => {
  const { found, operation } = access;
  if (found === undefined) return undefined;
  const writtenBy = lastWrittenBy(access, register);
  const isBetween = (each: Access): boolean =>
    each.operation.call > writtenBy && each.operation.return < operation.call && holdsOther(each, found);
  const between = register.accesses.filter(isBetween);
  const latest = between.findLast((each) => each.wrote !== undefined) ?? between.at(-1);
  if (latest === undefined) return undefined;
  // Choose the newer write that the report names. This is `latest`, unless a later read saw the value of a concurrent
  // write, which must then have replaced `latest`.
  const seen = between.findLast((each) => each.operation.call > latest.operation.return)?.found;
  const newer = between.findLast((each) => is(each.wrote, seen)) ?? latest;
  const earlier = `${gap(newer.operation, operation)}earlier`;
  const value = left(newer)!; // defined, as holdsOther has checked
  const values = [found, value].some((each) => show(each).endsWith("..."))
    ? { values: { actual: found, expected: value } }
    : {};
  const anomaly = (name: string, text: string): Anomaly => ({ ...named(name, text, [access, newer]), ...values });
  if (newer.wrote === undefined) {
    // `newer` is a read. If its value cannot have been written after the one found now, blame that earlier read
    // instead.
    const since = isSameValue(found, register.init) ? -1 : (writesOf(found, register)[0]?.operation.call ?? -1);
    if (!writesOf(value, register).some((write) => write.operation.return > since))
      return unwritten(newer, register) ?? overwritten(newer, register);
    const reader = newer.operation.process === operation.process ? "it" : who(newer);
    return anomaly(
      "stale read",
      `${finding(access)}, although ${reader} had read ${show(value)}, which is newer, ${earlier}`,
    );
  }
  const text = `${finding(access)}, although ${whose(newer, access)} ${what(newer)} had completed ${earlier}`;
  const after = register.accesses.filter(
    (each) => each.found !== undefined && each.operation.call > latest.operation.return,
  );
  const isLost =
    after.length > 1 && !after.some((each) => is(each.found, left(latest))) && is(after.at(-1)?.found, found);
  if (!isLost) return anomaly("stale read", text);
  return anomaly(
    "lost write",
    newer === latest ? `${text}. None of the ${after.length} later reads saw that write` : text,
  );
};

/** Detects two reads that returned different values although no write was in progress during or between them. */
const disagreeing: Rule = (access, register) => {
  const isRead = (each: Access): boolean => each.found !== undefined && each.wrote === undefined;
  if (!isRead(access)) return undefined;
  const other = register.proof.find((each) => {
    if (!isRead(each) || is(each.found, access.found)) return false;
    const call = Math.min(each.operation.call, access.operation.call);
    const end = Math.max(each.operation.return, access.operation.return);
    return !register.accesses.some((write) => write.wrote !== undefined && overlaps(write.operation, call, end));
  });
  if (other === undefined) return undefined;
  const text = `${finding(access)} and ${who(other)} read ${show(other.found)}, although no write was in progress`;
  return named("conflicting reads", text, [access, other]);
};

/** Detects a cas that failed although the register must have held its expected value. */
const refused: Rule = (access, register) => {
  const { missed, operation } = access;
  if (missed === undefined) return undefined;
  const last = register.accesses.findLast((each) => each.operation.return < operation.call && is(left(each), missed));
  if (last === undefined && !isSameValue(missed, register.init)) return undefined;
  const changes = (each: Access): boolean =>
    each.wrote !== undefined &&
    !is(each.wrote, missed) &&
    overlaps(each.operation, last?.operation.call ?? -1, operation.return);
  if (register.accesses.some(changes)) return undefined;
  const reason =
    last === undefined
      ? "nothing had replaced that initial value"
      : `${whose(last, access)} ${what(last)} had completed ${gap(last.operation, operation)}earlier, and nothing else was written`;
  const text = `${who(access)}'s cas did not find ${show(missed)}${at(access)}, although ${reason}`;
  return named("cas refused wrongly", text, last === undefined ? [access] : [access, last]);
};

/**
 * Returns the history index by which every write that could have supplied the value of `access` has taken effect, or -1
 * if there is no such write.
 */
function lastWrittenBy(access: Access, register: Register): number {
  const value = access.found!; // the caller has checked this
  const writes = writesOf(value, register).filter(
    (each) => each !== access && each.operation.call < access.operation.return,
  );
  let end = writes.reduce((latest, { operation }) => Math.max(latest, operation.return), -1);
  // If a value has only one write, that write has taken effect as soon as any operation that observed the value
  // returns.
  if (writesOf(value, register).length === 1 && !isSameValue(value, register.init))
    for (const each of register.accesses) if (is(each.found, value)) end = Math.min(end, each.operation.return);
  return end;
}

function writesOf(value: PlainJson, { accesses }: Register): readonly Access[] {
  return accesses.filter(({ wrote }) => is(wrote, value));
}

/** Returns the register's value right after a completed operation, or undefined if it is unknown. */
function left({ wrote, found }: Access): PlainJson | undefined {
  return wrote === undefined ? found : wrote;
}

function holdsOther(access: Access, value: PlainJson): boolean {
  return left(access) !== undefined && !is(left(access), value);
}

function is(value: PlainJson | undefined, other: PlainJson | undefined): boolean {
  return value !== undefined && other !== undefined && isSameValue(value, other);
}

function overlaps(operation: Operation, from: number, to: number): boolean {
  return operation.call < to && operation.return > from;
}

function named(name: string, text: string, accesses: readonly Access[]): Anomaly {
  return { name, text, operations: accesses.map(({ operation }) => operation) };
}

const who = ({ operation }: Access): string => `process ${operation.process}`;
const at = ({ operation }: Access): string => (operation.key === undefined ? "" : ` in ${show(operation.key)}`);

function whose(access: Access, subject: Access): string {
  return access.operation.process === subject.operation.process ? "its" : `${who(access)}'s`;
}

function finding(access: Access): string {
  const verb = access.wrote === undefined ? " read" : "'s cas found";
  return `${who(access)}${verb} ${show(access.found)}${at(access)}`;
}

function what({ operation, wrote, found }: Access): string {
  if (operation.f === "delete") return "delete";
  if (wrote === undefined) return `read of ${show(found)}`;
  return operation.f === "cas" ? `cas to ${show(wrote)}` : `write of ${show(wrote)}`;
}

/**
 * Formats the time from the return of `first` to the call of `second`, such as "1,001 ms ". Empty if it is unknown or
 * not positive.
 */
function gap(first: Operation, second: Operation): string {
  if (first.returnUs < 0 || second.callUs <= first.returnUs) return "";
  const us = second.callUs - first.returnUs;
  const ms = us < 10_000 ? String(us / 1000) : String(Math.round(us / 1000)).replace(/\B(?=(\d{3})+$)/g, ",");
  return `${ms} ms `;
}
