/**
 * Reports the calls on documents as the steps of an explanation, and the checks that reject them. An explanation skips
 * the frames of a file with this name, so it gives the place of the check itself.
 */
import type { Sentence, Sentences } from "../../run/definition/sentences.ts";
import type { Host } from "../../sim/host.ts";
import { isSame, mismatch } from "./plain-copy.ts";

/** Fails the property unless `found` equals `expected`. `what` names the value in the message. */
export type Expect = (property: string, what: string, found: unknown, expected: unknown) => void;
type Records = { "document.call": string; "document.rejected": string };

/** The number of a host's latest calls that are shown with a failed check. */
const CAUSES_MAX = 16;

/** Reports a call and its result. `text` is a sentence without its subject, which is the host. */
export function reportCall(host: Host, text: () => string): void {
  host.observe("document.call", text);
}

/** Fails the property if `flaw` is not null. */
export function reject(host: Host, property: string, flaw: string | null): void {
  if (flaw !== null) host.observe("document.rejected", () => flaw);
  host.always(flaw === null, property, () => ({ flaw }));
}

/** Returns an `Expect` whose messages start with `prefix`. */
export function expectOn(host: Host, prefix: string): Expect {
  return (property, what, found, expected) => {
    if (!isSame(found, expected)) reject(host, property, mismatch(prefix + what, found, expected));
  };
}

export function documentSentences(): Sentences<Records> {
  const calls = new Map<string, Sentence[]>();
  return {
    "document.call": (text, host) => {
      const sentence = { text, about: [] };
      calls.set(host, [sentence, ...(calls.get(host) ?? [])].slice(0, CAUSES_MAX));
      return sentence;
    },
    "document.rejected": (flaw, host) => ({
      text: `finds that ${flaw}`,
      about: [],
      isWrong: true,
      causes: calls.get(host) ?? [],
    }),
  };
}
