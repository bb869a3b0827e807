const Democracy = require("democracy");
const me = process.env.HOSTNAME;
const democracy = new Democracy({
  id: me,
  source: `${me}:12345`,
  peers: process.env.PEERS.split(",").map((peer) => `${peer}:12345`),
});

exports.isLeader = () => democracy.isLeader();
exports.leader = () => democracy.leader()?.id ?? null;
