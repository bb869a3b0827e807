/**
 * Checks that replicas with the same updates send the same state digest. Replicas send digests in every round, so this
 * often finds a divergence before a read does, or before a later update hides it.
 */
import type { Boot } from "./boot.ts";
import { textOf } from "./counts.ts";
import type { Message, Status, Step } from "./step.ts";

export function checkDigests(boot: Boot, { before, after, sent }: Step<Message>): void {
  for (const { message } of sent) {
    const digest = digestIn(message);
    if (digest === null) continue;
    const contents = contentsOf(after);
    // If the step changed the replica's updates, the digest may describe the state before or after the change, so skip
    // it.
    if (contents !== contentsOf(before)) return;
    // A replica may send a short or a full digest for the same updates, so only digests of equal length are compared.
    const name = `${digest.length} ${contents}`;
    const first = boot.shared.digests.get(name);
    if (first === undefined) boot.shared.digests.set(name, { actor: boot.actor, digest: String(digest) });
    else if (first.digest !== String(digest))
      boot.violate("crdt-digests", `has the same updates as ${first.actor} had, but another digest of its state`);
  }
}

function digestIn(message: Message): Uint8Array | string | null {
  if (message.type === "digest") return message.bytes;
  return message.type === "nodes" && message.level === 0 ? (message.nodes[0]?.digest ?? null) : null;
}

function contentsOf({ objects, trimmedAt }: Status): string {
  const texts = [...objects].map(([key, seen]) => `${key}${textOf(seen)}`);
  return `${trimmedAt} ${texts.sort((a, b) => (a < b ? -1 : 1)).join()}`;
}
