import { once } from "node:events";
import * as Automerge from "@automerge/automerge";
import { Repo } from "@automerge/automerge-repo";
import { WebSocketClientAdapter } from "@automerge/automerge-repo-network-websocket";
import { invoking } from "./operations.mjs";

// The published adapter throws every error of its socket but ECONNREFUSED, where nobody can catch it. And when it tries
// again, it leaves the earlier socket open without a listener for errors.
class QuietAdapter extends WebSocketClientAdapter {
  onError = () => {};

  connect(...args) {
    const earlier = this.socket;
    super.connect(...args);
    earlier?.on("error", () => {}).terminate();
  }
}

const adapter = new QuietAdapter("ws://n1", 1_000);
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
