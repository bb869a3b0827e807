/**
 * Warnings about peers whose cluster key or name does not match. Outsiders can trigger each warning, so their rate is
 * limited.
 */
import type { Address } from "../../../sim/host.ts";
import { KIND, kindOf, REFUSAL } from "./packets.ts";

const PROBLEMS = {
  refused: "has refused this host: the two do not have the same cluster key.",
  hasKey: "uses a cluster key, and this port has none.",
  hasNoKey: "does not use the cluster key, so its traffic is dropped.",
  hasOtherKey: "has another cluster key, so its traffic is dropped.",
  altered: "has sent a packet that was altered or repeated on its way. It is dropped.",
  misdirected: "has asked for another host, and is refused. It must call this host by its name or advertised address.",
  isOtherHost: "leads to a host with another name. Call each host by its name or advertised address.",
  hangsUp: "keeps ending connections before the handshake. It is not ready, or has no cluster key.",
} as const;

export type WarnAbout = (peer: Address, problem: keyof typeof PROBLEMS) => void;

const WARN_EVERY_MS = 60_000;
const WARNINGS_MAX = 16;

/** Returns a rate limiter. In each period, it returns true once per subject, and for at most `subjectsMax` subjects. */
export function throttle(periodMs: number, subjectsMax: number): (subject: string) => boolean {
  const subjects = new Set<string>();
  let endMs = 0;
  return (subject) => {
    if (performance.now() >= endMs) {
      subjects.clear();
      endMs = performance.now() + periodMs;
    }
    if (subjects.has(subject) || subjects.size >= subjectsMax) return false;
    subjects.add(subject);
    return true;
  };
}

export function keyWarnings(warn: (message: string) => void): WarnAbout {
  const isDue = throttle(WARN_EVERY_MS, WARNINGS_MAX);
  return ({ host, port }, problem) => {
    if (isDue(`${host} ${problem}`)) warn(`${host}:${port} ${PROBLEMS[problem]}`);
  };
}

/**
 * Detects a key mismatch from a peer's first bytes: "hasKey" for a handshake's hello, "refused" for a refusal, and null
 * for ordinary traffic.
 */
export function detectKeyMismatch(bytes: Buffer): "refused" | "hasKey" | null {
  if (kindOf(bytes) === KIND.hello) return "hasKey";
  return bytes.length === REFUSAL.length && REFUSAL.equals(bytes) ? "refused" : null;
}
