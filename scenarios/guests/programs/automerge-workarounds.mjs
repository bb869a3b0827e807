// The workaround for the bug automerge-reset in scenarios/README.md.
import { WebSocketClientAdapter } from "@automerge/automerge-repo-network-websocket";

// The published adapter throws every socket error except ECONNREFUSED, where the program cannot catch it. When it
// reconnects, it also leaves the old socket open without an error listener.
export class QuietAdapter extends WebSocketClientAdapter {
  onError = () => {};

  connect(...args) {
    const earlier = this.socket;
    super.connect(...args);
    earlier?.on("error", () => {}).terminate();
  }
}
