/**
 * Rewrites a Postgres backend's replies for the client: it replaces real process ids, and reports the timeouts that
 * expired in virtual time.
 */
import { ServerError } from "../../kit/channel.ts";
import type { Session } from "./session.ts";
import { INERT } from "./settings.ts";
import { fieldOf, message, typeOf, withFields } from "../wire.ts";

/** The errors with which Postgres ends a statement or a session. */
export const INTERRUPTIONS = {
  cancel: { code: "57014", text: "canceling statement due to user request" },
  statement_timeout: { code: "57014", text: "canceling statement due to statement timeout" },
  lock_timeout: { code: "55P03", text: "canceling statement due to lock timeout" },
  terminate: { code: "57P01", text: "terminating connection due to administrator command" },
  idle_session_timeout: { code: "57P05", text: "terminating connection due to idle-session timeout" },
  idle_in_transaction_session_timeout: {
    code: "25P03",
    text: "terminating connection due to idle-in-transaction timeout",
  },
  transaction_timeout: { code: "25P04", text: "terminating connection due to transaction timeout" },
} as const;

export type Interruption = keyof typeof INTERRUPTIONS;

const DEADLOCK = "40P01";

/**
 * Returns a backend's message as the client should see it, or null to drop it. `why` is the reason for which Seedbed
 * interrupted the statement, if it did.
 */
export function shown(reply: Buffer, own: Session, all: Iterable<Session>, why: Interruption | null): Buffer | null {
  const type = typeOf(reply);
  if (!"KAENT".includes(type)) return reply;
  const pidOf = (real: number): number => [...all].find(({ backend }) => backend.pid === real)?.pid ?? 0;
  if (type === "K") return message("K", own.pid, own.secret);
  if (type === "A") return message("A", pidOf(reply.readInt32BE(5)), reply.subarray(9));
  if (type === "T") {
    const isInert = reply.toString("latin1", 7, 7 + INERT.length) === INERT;
    return isInert ? message("T", reply.subarray(5, 7), reply.subarray(7 + INERT.length)) : reply;
  }
  const code = fieldOf(reply, "C");
  const text = fieldOf(reply, "M");
  if (type === "N")
    return /^(?:process \d+ |seedbed |duration: )/.test(text) && fieldOf(reply, "V") === "LOG" ? null : reply;
  if (code === DEADLOCK)
    return withFields(reply, {
      D: fieldOf(reply, "D").replace(/(?<=rocess )\d+/g, (real) => String(pidOf(Number(real)))),
    });
  if (text === INTERRUPTIONS.cancel.text && why !== null) {
    // Remove the error context inside pg_sleep, because it names the line at which the signal happened to arrive.
    const context = fieldOf(reply, "W").replace(/^[\s\S]*function pg_sleep\(.*\n?/, "");
    return withFields(reply, { C: INTERRUPTIONS[why].code, M: INTERRUPTIONS[why].text, W: context });
  }
  if (fieldOf(reply, "R") === "ProcessInterrupts" && text.endsWith(" timeout"))
    throw new ServerError(
      `a timeout of Postgres expired in real time: ${text} (in: ${own.statement})`,
      "Set it with SET, or with set_config and its name as a literal.",
    );
  return reply;
}
