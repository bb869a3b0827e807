/** tests/findings/socket-io-session: a stored session is handed out once, so that no two live sockets have one id. */
export function restoreOnce(server) {
  const { adapter } = server.of("/");
  const restore = adapter.restoreSession.bind(adapter);
  adapter.restoreSession = (pid, offset) => {
    const session = restore(pid, offset);
    adapter.sessions.delete(pid);
    return session;
  };
}

/** tests/findings/socket-io-buffer: the server will send again what an interrupted recovery has left in the buffer. */
export function dropBuffered(socket) {
  socket.io.on("close", () => (socket.receiveBuffer = []));
}
