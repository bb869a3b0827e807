import { once } from "node:events";
import * as Automerge from "@automerge/automerge";
import { Repo } from "@automerge/automerge-repo";
import { WebSocketClientAdapter } from "@automerge/automerge-repo-network-websocket";
import { QuietAdapter } from "./automerge-workarounds.mjs";
import { invoking } from "./operations.mjs";

const Adapter = process.env.HAS_RESET_BUG === "true" ? WebSocketClientAdapter : QuietAdapter;
const adapter = new Adapter("ws://n1", 1_000);
const repo = new Repo({ network: [adapter] });
// All peers begin with the same first change, so that they share one list.
const first = Automerge.change(Automerge.init("00"), { time: 0 }, (doc) => (doc.list = []));
const handle = repo.import(Automerge.save(first), { docId: "4NMNnkMhL8jXrdJ9jamS58PAVdXu" });

export const invoke = invoking({
  add: (value) => handle.change((doc) => doc.list.push(value)),
  ping: () => {
    adapter.socket.ping();
    return once(adapter.socket, "pong");
  },
  read: () => [...handle.doc().list],
});
