/** Runs the adaptive ping on a host: connects the pure state machine of ping-core.ts to a socket and a timer. */
import type { Codec, Host } from "../../../sim/host.ts";
import { FLOAT } from "../../kit/fixed-shapes.ts";
import { sealedCodec } from "../../kit/sealed.ts";
import { union } from "../../kit/shape.ts";
import { Alarm } from "../alarm.ts";
import { type Detector, type DetectorCallbacks, observeFact } from "./detector.ts";
import type { PingOptions } from "./options.ts";
import { PingCore } from "./ping-core.ts";

/**
 * A ping or its response. A pong echoes the fields of its ping, and `boot` lets the pinger ignore responses meant for
 * an earlier boot.
 */
export type PingMessage = {
  readonly kind: "ping" | "pong";
  readonly boot: number;
  readonly sequence: number;
  /** The time at which the ping was sent, on its sender's monotonic clock. */
  readonly sentUs: number;
};

const FIELDS = { boot: FLOAT, sequence: FLOAT, sentUs: FLOAT };
const CODEC = sealedCodec(union<PingMessage>({ ping: FIELDS, pong: FIELDS }), (message) => message.kind);
const SIZE_BYTES = CODEC.encode({ kind: "ping", boot: 0, sequence: 0, sentUs: 0 }).length;

/** Pings are the most frequent messages, so they have a fixed size that need not be computed. */
export const pingCodec: Codec<PingMessage> = { ...CODEC, sizeOf: () => SIZE_BYTES };

/** Starts the ping detector: opens its port, responds to pings, and pings the watched peers. */
export function startPing(host: Host, options: PingOptions, callbacks: DetectorCallbacks): Detector {
  const { port } = options;
  const boot = host.boot.incarnation;
  const now = (): number => host.clock.monotonicUs();
  const output = {
    ping: (peer: string, sequence: number, sentUs: number) =>
      socket.send({ host: peer, port }, { kind: "ping", boot, sequence, sentUs }),
    down: (peer: string, sinceUs: number) => callbacks.onDown(peer, "ping", sinceUs),
    answered: (peer: string, sequence: number) => observeFact(host, peer, { kind: "answered", sequence }),
    clusterSize: callbacks.clusterSize,
  };
  const core = new PingCore(options, host.random, output, now());
  const alarm = new Alarm(host, (nowUs) => {
    core.tick(nowUs);
    alarm.set(core.dueUs, nowUs);
  });
  const socket = host.net.open<PingMessage>({
    port,
    codec: pingCodec,
    sync: true,
    onMessage: (message, from) => {
      if (message.kind === "ping") {
        const { sequence, sentUs } = message;
        socket.send(from, { kind: "pong", boot: message.boot, sequence, sentUs });
        callbacks.onProbe(from.host);
      } else if (message.boot === boot) core.onPong(from.host, message.sequence, message.sentUs, now());
    },
  });
  return {
    watch: (peer) => {
      const nowUs = now();
      core.watch(peer, nowUs);
      alarm.set(core.dueUs, nowUs);
    },
    unwatch: (peer) => core.unwatch(peer),
    checkNow: (peer) => {
      const nowUs = now();
      core.checkNow(peer, nowUs);
      alarm.set(core.dueUs, nowUs);
    },
    watched: () => core.watched(),
  };
}
