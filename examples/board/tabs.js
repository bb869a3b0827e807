// Connects a document to the other tabs of this browser. A WebSocket could carry the same messages.
export function connectTabs(board, onCursor) {
  const channel = new BroadcastChannel("board");
  const tab = crypto.randomUUID();
  let isOnline = true;
  let ownCursor = null;
  const send = (message) => isOnline && channel.postMessage({ tab, ...message });
  const greet = () => send({ version: board.version(), cursor: ownCursor, isGreeting: true });

  channel.onmessage = ({ data }) => {
    if (!isOnline) return;
    // Changes that wait for earlier ones show that this tab has missed some.
    if (data.changes && !board.receive(data.changes)) send({ version: board.version() });
    if (data.version) send({ changes: board.changesSince(data.version) });
    if (data.isGreeting) send({ version: board.version(), cursor: ownCursor });
    if (data.cursor !== undefined) onCursor(data.tab, data.cursor);
  };
  board.subscribe(({ changes, isLocal }) => isLocal && send({ changes }));
  addEventListener("pagehide", () => send({ cursor: null }));
  greet();

  return {
    shareCursor(cursor) {
      ownCursor = cursor;
      send({ cursor });
    },
    setOnline(value) {
      isOnline = value;
      greet();
    },
  };
}
