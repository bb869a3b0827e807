// An Automerge sync server that stores its documents in files.
import fs from "node:fs";
import path from "node:path";
import { Repo } from "@automerge/automerge-repo";
import { WebSocketServerAdapter } from "@automerge/automerge-repo-network-websocket";
import { NodeFSStorageAdapter } from "@automerge/automerge-repo-storage-nodefs";
import { WebSocketServer } from "ws";

// Saves chunks atomically. The published adapter writes in place without a sync, and a document with a torn chunk
// cannot load.
class AtomicStorage extends NodeFSStorageAdapter {
  async save(key, bytes) {
    const file = this.getFilePath(key);
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync("chunk.part", bytes, { flush: true });
    fs.renameSync("chunk.part", file);
  }
}
const Storage = process.env.WRITES_IN_PLACE === "true" ? NodeFSStorageAdapter : AtomicStorage;

const server = new WebSocketServer({ port: 80 });
server.on("connection", (socket) => socket.on("error", () => {}));
new Repo({
  network: [new WebSocketServerAdapter(server, 1_000)],
  storage: new Storage("documents"),
  peerId: "server",
  // Offer every document, as only then does the server resend changes lost on a broken connection
  // (scenarios/README.md).
  sharePolicy: async () => process.env.HAS_RESEND_BUG !== "true",
});
