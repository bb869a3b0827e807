/** Detects from network traffic the channels, lists, streams and queues on which a program waits for messages. */
import { PUSHED } from "../../servers/redis/decoder.ts";

/**
 * The Redis commands that wait for messages, each with a function that picks the channels or keys from its arguments.
 */
const SOURCES: readonly (readonly [RegExp, (args: string[]) => string[]])[] = [
  [/^[PS]?SUBSCRIBE /, (args) => args],
  [/^(?:B[LR]POP|BZPOPM(?:IN|AX)) /, (args) => args.slice(0, -1)],
  [/^(?:BRPOPLPUSH|BLMOVE) /, (args) => args.slice(0, 1)],
  [/^B[LZ]MPOP /, (args) => args.slice(2, 2 + Number(args[1]))],
  [
    /^XREAD(?:GROUP)? /,
    (args) => {
      const rest = args.slice(args.findIndex((each) => /^streams$/i.test(each)) + 1);
      return rest.slice(0, rest.length / 2);
    },
  ],
];
/**
 * Matches channels that libraries use to coordinate their own instances. Their messages never reach the application's
 * code.
 */
const OF_LIBRARY = /^(?:socket\.io|__redis__:|amq\.rabbitmq\.|worker:migrate$)/;
/**
 * Matches a Postgres NotificationResponse ("A", a length, a process id, the channel), which the traffic decoder skips.
 */
const NOTIFICATION = /A\0\0.{6}([^\0]+)\0/gs;

const SQS_POLL = /^POST \S+ ReceiveMessage .*"QueueUrl":"[^"]*\/([\w.-]+)"/;

/** Maps each channel or queue that a program waits on to whether it has delivered a message. */
export class Consumers extends Map<string, boolean> {
  onRequest(protocol: unknown, request: string): void {
    for (const source of sourcesOf(protocol, request))
      if (!OF_LIBRARY.test(source) && !this.has(nameOf(source))) this.set(nameOf(source), false);
  }

  /**
   * Notes whether a server's reply delivers a message. `sent` is the request, or undefined if the server pushed the
   * reply.
   */
  onReply(sent: { readonly protocol: string; readonly request: string } | undefined, reply: string): void {
    if (reply.startsWith(PUSHED)) this.#feed(/^\S+ \[[ps]?message, (\S+),/.exec(reply)?.[1]);
    this.#feed(/^\(pushed\) (?:re)?deliver tag \d+ from (.*?):(?: |$)/.exec(reply)?.[1]);
    if (sent?.protocol === "http" && reply.includes('"Messages"')) this.#feed(sourcesOf("http", sent.request)[0]);
    if (sent?.protocol !== "redis" || /^[PS]?SUBSCRIBE /.test(sent.request)) return;
    if (/^(?:nil$|\[\]$|QUEUED$|(?:ERR|NOGROUP|WRONGTYPE) )/.test(reply)) return;
    // The reply must name the source and have entries for it, because a read of a consumer group's pending entries
    // names the stream even if it has none.
    const isNamed = (source: string): boolean =>
      reply.replaceAll(" ", "[").includes(`[${source},`) && !reply.includes(`${source}, []`);
    for (const source of sourcesOf("redis", sent.request))
      if (isNamed(source) || /^(?:BRPOPLPUSH|BLMOVE) /.test(sent.request)) this.#feed(source);
  }

  onPostgresData(bytes: Uint8Array): void {
    if (this.size === 0) return;
    for (const [, channel] of Buffer.from(bytes).toString("latin1").matchAll(NOTIFICATION)) this.#feed(channel);
  }

  #feed(source = ""): void {
    if (this.has(nameOf(source))) this.set(nameOf(source), true);
  }
}

function sourcesOf(protocol: unknown, request: string): string[] {
  if (protocol === "postgres")
    return [...request.matchAll(/(?:^|;)\s*LISTEN\s+(?:"([^"]+)"|(\w+))/gi)].map(
      ([, quoted, plain]) => quoted ?? plain!.toLowerCase(),
    );
  if (protocol === "rabbitmq") return /^consume (.+?)(?: \(no-wait\))?$/.exec(request)?.slice(1) ?? [];
  if (protocol === "http") return SQS_POLL.exec(request)?.slice(1) ?? [];
  const select = protocol === "redis" ? SOURCES.find(([command]) => command.test(request))?.[1] : undefined;
  return select?.(request.split(" ").slice(1)) ?? [];
}

/**
 * Normalizes the name of a channel or queue. All keys of one Bull, BullMQ or Bee-Queue queue get the same name, as do
 * names that differ only by an id.
 */
function nameOf(source: string): string {
  return (
    /^\{?(?:bull|bq)\}?:[^:]+/.exec(source)?.[0] ??
    source.replace(/(?<=^amq\.gen-).*|(?<=[:./_-])(?:\d+|[\da-f-]{16,})(?![^:./])/g, "*")
  );
}
