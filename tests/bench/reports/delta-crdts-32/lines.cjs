/** Calls `hear` with each complete line, including its line break. */
module.exports = (socket, hear) => {
  let rest = "";
  socket.on("data", (data) => {
    const lines = (rest + data).split("\n");
    rest = lines.pop();
    for (const line of lines) hear(`${line}\n`);
  });
};
