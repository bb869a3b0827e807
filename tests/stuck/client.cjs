exports.invoke = () =>
  new Promise((resolve) => {
    const socket = require("node:net").connect(80, "app");
    socket.on("end", () => resolve({ type: "ok" })).on("error", () => resolve({ type: "fail" }));
    socket.setTimeout(1000, () => socket.destroy(new Error("timeout"))).resume();
  });
