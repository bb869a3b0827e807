/** The channels, lists, streams and queues on which a program waits for messages, as read from the wire. */
import { PUSHED } from "../../servers/redis/decoder.ts";

/** By command: those of its arguments that name the sources. */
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
/** Libraries coordinate their own instances through these, and pass nothing on to the program. */
const OF_LIBRARY = /^(?:socket\.io|__redis__:|amq\.rabbitmq\.|worker:migrate$)/;
/** Postgres's NotificationResponse, which the decoder skips: a length, a process and the channel. */
const NOTIFICATION = /A\0\0.{6}([^\0]+)\0/gs;

const SQS_POLL = /^POST \S+ ReceiveMessage .*"QueueUrl":"[^"]*\/([\w.-]+)"/;

/** Whether each source has delivered a message. */
export class Consumers extends Map<string, boolean> {
  onRequest(protocol: unknown, request: string): void {
    for (const source of sourcesOf(protocol, request))
      if (!OF_LIBRARY.test(source) && !this.has(nameOf(source))) this.set(nameOf(source), false);
  }

  /** `sent` is undefined for a reply that Redis has pushed. */
  onReply(sent: { readonly protocol: string; readonly request: string } | undefined, reply: string): void {
    if (reply.startsWith(PUSHED)) this.#feed(/^\S+ \[[ps]?message, (\S+),/.exec(reply)?.[1]);
    this.#feed(/^\(pushed\) (?:re)?deliver tag \d+ from (.*?):(?: |$)/.exec(reply)?.[1]);
    if (sent?.protocol === "http" && reply.includes('"Messages"')) this.#feed(sourcesOf("http", sent.request)[0]);
    if (sent?.protocol !== "redis" || /^[PS]?SUBSCRIBE /.test(sent.request)) return;
    if (/^(?:nil$|\[\]$|QUEUED$|(?:ERR|NOGROUP|WRONGTYPE) )/.test(reply)) return;
    // A read of a group's pending entries names the stream even if there are none.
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

/** All keys and channels of one queue of Bull, BullMQ or Bee-Queue are one source. So are names that differ by an id. */
function nameOf(source: string): string {
  return (
    /^\{?(?:bull|bq)\}?:[^:]+/.exec(source)?.[0] ??
    source.replace(/(?<=^amq\.gen-).*|(?<=[:./_-])(?:\d+|[\da-f-]{16,})(?![^:./])/g, "*")
  );
}
