/**
 * Replicas with the same updates must have the same state. Their summaries show that in each round, often before
 * a read does or a later update hides the difference.
 */
import type { Boot } from "./boot.ts";
import { textOf } from "./counts.ts";
import type { Message, Status, Step } from "./step.ts";

export function checkDigests(boot: Boot, { before, after, sent }: Step<Message>): void {
  for (const { message } of sent) {
    const digest = digestIn(message);
    if (digest === null) continue;
    const contents = contentsOf(after);
    // A step that changes the contents may have computed its digest before or after that.
    if (contents !== contentsOf(before)) return;
    // Large contents also have a brief digest, which has another length.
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
