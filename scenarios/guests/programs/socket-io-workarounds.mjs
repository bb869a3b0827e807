/**
 * Workaround for tests/findings/socket-io-session: restores each stored session only once, so no two live sockets share
 * an ID.
 */
export function restoreOnce(server) {
  const { adapter } = server.of("/");
  const restore = adapter.restoreSession.bind(adapter);
  adapter.restoreSession = (pid, offset) => {
    const session = restore(pid, offset);
    adapter.sessions.delete(pid);
    return session;
  };
}

/**
 * Workaround for tests/findings/socket-io-buffer: drops events buffered by an interrupted recovery, as the server
 * resends them.
 */
export function dropBuffered(socket) {
  socket.io.on("close", () => (socket.receiveBuffer = []));
}
