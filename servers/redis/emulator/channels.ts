/** Redis pub/sub: delivers published messages to subscribed clients. */
import type { Client } from "./client.ts";
import { inHashOrder } from "./order.ts";
import { matches } from "./patterns.ts";
import type { Reply } from "./reply.ts";

export function unsubscribeAll(client: Client): void {
  client.channels.clear();
  client.patterns.clear();
}

/** Sends a message to all subscribers of the channel and of matching patterns. Returns the number of messages sent. */
export function publish(clients: Iterable<Client>, channel: string, message: string): number {
  let count = 0;
  const send = (client: Client, items: readonly Reply[]): void => {
    count++;
    client.send({ kind: "push", items });
  };
  const all = [...clients];
  for (const client of all) if (client.channels.has(channel)) send(client, ["message", channel, message]);
  for (const client of all)
    for (const pattern of inHashOrder(client.patterns))
      if (matches(pattern, channel)) send(client, ["pmessage", pattern, channel, message]);
  return count;
}
