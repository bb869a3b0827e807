/**
 * The packets between clients and their balancer, and between a balancer and the nodes that run backends.
 *
 *     client                      balancer                    backend
 *       resolve, open, send, end ->    -> syn, ask, fin
 *       <- resolved, accept, reply, refuse      <- syn-ack, answer, reset
 *
 * They model TCP, UDP and DNS as datagrams that may be lost, duplicated and delayed. A client identifies its connection
 * by a source port. A balancer identifies it by a number and its boot, so that it recognizes packets for an earlier
 * boot. Every response identifies its request: the task echoes the payload, the balancer adds its identifier of the
 * connection (`via`), and a name or command is repeated. So a client notices a response that was meant for another.
 */
import type { Codec } from "../../sim/host.ts";
import { sealedCodec } from "../kit/sealed.ts";
import { type Shape, TEXT, UINT, unionByType } from "../kit/shape.ts";
import type { Protocol } from "./vip.ts";

/**
 * The reason for which a client is refused. "no-service" means that an address has a route but no service, which must
 * never happen.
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
  /** The response to "resolve". `address` is empty if the name is unknown. */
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
  /** An operator's command to the node that runs a task. The response is "done". */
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
