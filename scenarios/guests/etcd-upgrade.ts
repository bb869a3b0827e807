/** The members of guest-etcd begin on an older build of Seedbed, and are upgraded to this one. */
import { type Scenario, scenario } from "../../run/scenario.ts";
import { etcdFrom } from "../../servers/etcd/guest.ts";
import { oldServer } from "../../runtime/guests/versions/old-build.ts";
import { OLD_BUILD } from "../listed.ts";
import { guestEtcd, withBackoff } from "./etcd.ts";
import { listed } from "./index.ts";

export const guestEtcdUpgrade: Scenario = scenario({
  ...guestEtcd,
  ...listed("guest-etcd-upgrade"),
  upgrade: {
    from: (_, { nodes, settings }) => {
      const argv = ["--snapshot-count", `${settings["snapshotCount"]}`];
      return withBackoff(etcdFrom(oldServer(OLD_BUILD, "etcd"), { members: nodes, argv, seesProject: false }));
    },
  },
  faults: { ...guestEtcd.faults, kinds: [...guestEtcd.faults.kinds, "upgrade"] },
});
