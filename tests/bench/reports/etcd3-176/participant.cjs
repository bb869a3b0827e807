const { Etcd3 } = require("etcd3");
const election = new Etcd3({ hosts: "http://db:2379" }).election("job", 2);
let isLeader = false;

function campaign() {
  let hasFailed = false;
  election
    .campaign(process.env.HOSTNAME)
    // A campaign can emit this after its error. That is another bug, which the fixed version has too.
    .on("elected", () => {
      if (!hasFailed) isLeader = true;
    })
    .on("error", () => {
      if (hasFailed) return;
      hasFailed = true;
      isLeader = false;
      setTimeout(campaign, 500);
    });
}

exports.start = campaign;
exports.isLeader = () => isLeader;
