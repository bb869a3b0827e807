/** The Redis pub/sub commands. */
import { publish } from "../channels.ts";
import { type Call, type Commands, reads } from "../command.ts";
import { badSubcommand } from "../errors.ts";
import { inHashOrder } from "../order.ts";
import { matches } from "../patterns.ts";
import type { Reply } from "../reply.ts";

type Kind = "channels" | "patterns";

export const PUBLISHING: Commands = {
  ...subscribing("channels", ""),
  ...subscribing("patterns", "p"),
  publish: reads(3, ({ redis }, [channel, message]) => publish(redis.clients, channel!, message!)),
  "pubsub|channels": reads(-2, (call, [pattern = "*", extra]) => {
    if (extra !== undefined) throw badSubcommand("PUBSUB", "channels");
    return inHashOrder(new Set(subscriptions(call, "channels"))).filter((channel) => matches(pattern, channel));
  }),
  "pubsub|numpat": reads(2, (call) => new Set(subscriptions(call, "patterns")).size),
  "pubsub|numsub": reads(-2, (call, channels) =>
    channels.flatMap((channel) => [channel, subscriptions(call, "channels").filter((each) => each === channel).length]),
  ),
};

function subscriptions({ redis }: Call, kind: Kind): string[] {
  return [...redis.clients].flatMap((client) => [...client[kind]]);
}

function subscribing(kind: Kind, prefix: string): Commands {
  const command = (name: string, arity: number, change: "add" | "delete"): Commands => {
    const run = ({ client }: Call, given: readonly string[]): Reply => {
      const names = given.length > 0 ? given : inHashOrder(client[kind]);
      const replies = (names.length > 0 ? names : [null]).map((each): Reply => {
        if (each !== null) client[kind][change](each);
        return { kind: "push", items: [name, each, client.channels.size + client.patterns.size] };
      });
      return { kind: "several", replies };
    };
    return { [name]: reads(arity, run, "noscript", "subscribed") };
  };
  return { ...command(`${prefix}subscribe`, -2, "add"), ...command(`${prefix}unsubscribe`, -1, "delete") };
}
