/**
 * Types of the events at a node's boundary: its datagrams, and the calls and callbacks of the program that uses it. The
 * scenario reports these events, so they do not depend on the system's own observations.
 */
import type { KvClock } from "../record.ts";

export type Names = readonly string[];
export type Numbers<Name extends string> = { readonly [name in Name]: number };

export type News = {
  readonly node: string;
  readonly condition: "alive" | "suspect" | "dead";
  readonly incarnation: number;
};

export type PingWire = { readonly kind: "ping" | "pong" } & Numbers<"boot" | "sequence" | "sentUs">;

export type SwimWire = { readonly sequence: number; readonly incarnation: number; readonly news: readonly News[] } & (
  | { readonly kind: "ping"; readonly isRelayed: boolean }
  | { readonly kind: "ack" }
  | { readonly kind: "ping-request"; readonly target: string }
  | { readonly kind: "relayed-ack"; readonly target: string; readonly targetIncarnation: number }
);

export type Version = { readonly node: string; readonly epoch: number; readonly clock: number };
export type Member = Version & { readonly activeView: Names };

export type GmWire =
  | { readonly type: "records"; readonly records: readonly Member[]; readonly ttls: readonly number[] }
  | { readonly type: "summary"; readonly summary: Numbers<"count" | "high" | "low">; readonly isAnswer: boolean }
  | {
      readonly type: "digest";
      readonly after: string;
      readonly through: string | null;
      readonly versions: readonly Version[];
    }
  | { readonly type: "want"; readonly nodes: Names };

export type Branch = { readonly node: string; readonly children: readonly Branch[] };
export type PacketName = { readonly origin: string; readonly boot: number; readonly number: number };

export type MulticastWire =
  | {
      readonly type: "packet";
      readonly packet: PacketName & { readonly topic: string };
      readonly children: readonly Branch[];
      readonly ttl: number;
    }
  | { readonly type: "have" | "graft"; readonly names: readonly PacketName[] };

export type KeyClock = { readonly key: string; readonly clock: KvClock };

export type EntropyWire =
  | ({ readonly type: "page"; readonly keys: readonly KeyClock[] } & Numbers<"boot" | "walk" | "page">)
  | ({ readonly type: "answer"; readonly wanted: Names } & Numbers<"boot" | "walk" | "page">)
  | ({ readonly type: "entry" } & KeyClock)
  | { readonly type: "entries"; readonly entries: readonly KeyClock[] }
  | ({ readonly type: "ranges" | "differences" } & Numbers<"boot" | "walk" | "step">);

export type Update =
  | { readonly kind: "add" | "remove"; readonly field: string; readonly members: Names }
  | { readonly kind: "assign"; readonly field: string; readonly value: string }
  | { readonly kind: "enable" | "disable"; readonly field: string }
  | { readonly kind: "increment"; readonly field: string; readonly amount: number }
  | { readonly kind: "drop"; readonly field: string; readonly of: "set" | "register" | "flag" | "counter" };

export type Value = {
  readonly sets: { readonly [field: string]: Names };
  readonly registers: { readonly [field: string]: Names };
  readonly flags: { readonly [field: string]: boolean };
  readonly counters: { readonly [field: string]: number };
};

export type Operation = { readonly key: string; readonly context: KvClock | null; readonly updates: readonly Update[] };

export type ServiceWire = { readonly id: number; readonly command: string } & (
  | ({ readonly type: "update" } & Operation)
  | { readonly type: "read"; readonly key: string }
  | { readonly type: "send"; readonly topic: string }
  | { readonly type: "value"; readonly key: string; readonly value: Value; readonly context: KvClock }
  | { readonly type: "sent"; readonly multicast: string }
  | { readonly type: "refused"; readonly error: string }
);

/** The message type of each protocol layer. A node runs either `ping` or `swim`. */
export type Wires = {
  readonly overlay: { readonly kind: string };
  readonly ping: PingWire;
  readonly swim: SwimWire;
  readonly gm: GmWire;
  readonly multicast: MulticastWire;
  readonly entropy: EntropyWire;
  readonly service: ServiceWire;
};

export type Layer = keyof Wires;
export type Datagram<L extends Layer = Layer> = {
  readonly layer: L;
  readonly peer: string;
  readonly message: Wires[L];
};

/** The results of querying a node's routing layer and global membership about the path from `root` to `node`. */
export type RouteAnswers = {
  readonly root: string;
  readonly node: string;
  readonly answers: {
    readonly isReachable: boolean;
    readonly path: Names | null;
    readonly distance: number | null;
    readonly children: Names;
    readonly tree: Branch | null;
    readonly unreachable: Names;
    readonly advertised: Names;
    readonly records: readonly Version[];
    readonly size: number;
  };
};

export type BoundaryEvents = {
  /** A protocol layer opened its network port. */
  readonly opened: { readonly layer: Layer };
  /** A datagram arrived. A `handled` event follows when its handler returns. */
  readonly received: Datagram;
  readonly handled: null;
  readonly sent: Datagram;
  readonly delivered: {
    readonly id: string;
    readonly origin: string;
    readonly topic: string;
    readonly entry?: KeyClock;
  };
  readonly reachChanged: { readonly added: Names; readonly removed: Names };
  readonly routed: RouteAnswers;
  readonly subscribed: { readonly id: number; readonly prefix: string };
  readonly unsubscribed: { readonly id: number };
  readonly notified: { readonly id: number; readonly kind: string; readonly entries: readonly KeyClock[] };
  readonly listed: { readonly keys: Names };
};

/** The "membership.boundary" observation. Its event is nested so that traces, which already list datagrams, omit it. */
export type BoundaryRecord = {
  readonly event: {
    [Name in keyof BoundaryEvents]: { readonly name: Name; readonly data: BoundaryEvents[Name] };
  }[keyof BoundaryEvents];
};
