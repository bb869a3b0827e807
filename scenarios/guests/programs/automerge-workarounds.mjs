// See automerge-reset in docs/reference/findings.md.
import { WebSocketClientAdapter } from "@automerge/automerge-repo-network-websocket";

// The published adapter throws every error of its socket but ECONNREFUSED, where nobody can catch it. And when it tries
// again, it leaves the earlier socket open without a listener for errors.
export class QuietAdapter extends WebSocketClientAdapter {
  onError = () => {};

  connect(...args) {
    const earlier = this.socket;
    super.connect(...args);
    earlier?.on("error", () => {}).terminate();
  }
}
