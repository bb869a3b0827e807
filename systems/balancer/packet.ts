/**
 * Packets: between clients and the balancer of their node, and between a balancer and the nodes that run backends.
 *
 *     client                      balancer                    backend
 *       resolve, open, send, end ->    -> syn, ask, fin
 *       <- resolved, accept, reply, refuse      <- syn-ack, answer, reset
 *
 * They stand for what TCP, UDP and DNS would send: datagrams that may be lost, doubled and late. A client names its
 * connection by a source port, a balancer by a number and its boot, so that packets for an earlier boot are told apart.
 * Every answer names what it answers: the payload of a request comes back from the task that served it, the balancer
 * adds its name of the connection (`via`), and a name or a command is repeated. So a client notices when it gets what
 * belongs to another.
 */
import type { Codec } from "../../sim/host.ts";
import { sealedCodec } from "../kit/sealed.ts";
import { type Shape, TEXT, UINT, unionByType } from "../kit/shape.ts";
import type { Protocol } from "./vip.ts";

/**
 * Why a client is refused. no-service: the address is captured but nothing stands behind it, which must never happen.
 */
export type Refusal = "no-route" | "no-service" | "no-backend" | "full" | "reset" | "unknown-connection";

type ClientSide = {
  readonly source: number;
  readonly protocol: Protocol;
  readonly address: string;
  readonly port: number;
};
type BalancerSide = { readonly boot: number; readonly connection: number };
type BackendSide = BalancerSide & { readonly protocol: Protocol; readonly port: number };

export type Packet =
  | { readonly type: "resolve"; readonly source: number; readonly name: string }
  /** An empty address: there is no such name. */
  | { readonly type: "resolved"; readonly source: number; readonly name: string; readonly address: string }
  | ({ readonly type: "open" | "end" } & ClientSide)
  | ({ readonly type: "send"; readonly request: number; readonly payload: string } & ClientSide)
  | { readonly type: "accept"; readonly source: number; readonly via: string }
  | {
      readonly type: "reply";
      readonly source: number;
      readonly request: number;
      readonly server: string;
      readonly payload: string;
      readonly via: string;
    }
  | { readonly type: "refuse"; readonly source: number; readonly reason: string }
  | ({ readonly type: "syn" | "fin" } & BackendSide)
  | ({ readonly type: "ask"; readonly request: number; readonly payload: string } & BackendSide)
  | ({ readonly type: "syn-ack" | "reset" } & BalancerSide)
  | ({
      readonly type: "answer";
      readonly request: number;
      readonly server: string;
      readonly payload: string;
    } & BalancerSide)
  /** From an operator to the node that runs a task, and what came of it. */
  | {
      readonly type: "command";
      readonly source: number;
      readonly task: string;
      readonly action: string;
      readonly argument: string;
    }
  | {
      readonly type: "done";
      readonly source: number;
      readonly task: string;
      readonly action: string;
      readonly result: string;
    };

const PROTOCOL = TEXT as Shape<Protocol>;
const CLIENT_SIDE = { source: UINT, protocol: PROTOCOL, address: TEXT, port: UINT };
const BALANCER_SIDE = { boot: UINT, connection: UINT };
const BACKEND_SIDE = { ...BALANCER_SIDE, protocol: PROTOCOL, port: UINT };

const PACKET = unionByType<Packet>({
  resolve: { source: UINT, name: TEXT },
  resolved: { source: UINT, name: TEXT, address: TEXT },
  open: CLIENT_SIDE,
  end: CLIENT_SIDE,
  send: { ...CLIENT_SIDE, request: UINT, payload: TEXT },
  accept: { source: UINT, via: TEXT },
  reply: { source: UINT, request: UINT, server: TEXT, payload: TEXT, via: TEXT },
  refuse: { source: UINT, reason: TEXT },
  syn: BACKEND_SIDE,
  fin: BACKEND_SIDE,
  ask: { ...BACKEND_SIDE, request: UINT, payload: TEXT },
  "syn-ack": BALANCER_SIDE,
  reset: BALANCER_SIDE,
  answer: { ...BALANCER_SIDE, request: UINT, server: TEXT, payload: TEXT },
  command: { source: UINT, task: TEXT, action: TEXT, argument: TEXT },
  done: { source: UINT, task: TEXT, action: TEXT, result: TEXT },
});

export const PACKET_CODEC: Codec<Packet> = sealedCodec(PACKET, ({ type }) => type);
