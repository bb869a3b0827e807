/** How a host with an empty disk claims the member that an operator has added for its peer URLs. */
import type { Host } from "../../../sim/host.ts";
import { refusalOf } from "../errors.ts";
import type { Message } from "../messages.ts";
import { decodeBytes, encodeBytes } from "../protobuf.ts";
import { type Identity, MemberError } from "./identity.ts";
import { linkAnonymously } from "./peer-port.ts";

const ASK_EVERY_US = 500_000;
const ANSWER_US_MAX = 5_000_000;

/**
 * Polls the members at `urls` until one grants this disk its member id. Rejects with MemberError if no member was added
 * for this host, or if another disk has already claimed it.
 */
export async function claimMember(
  host: Host,
  urls: readonly string[],
  request: Message<"MemberStartRequest">,
): Promise<Pick<Identity, "cluster" | "id">> {
  const body = encodeBytes("MemberStartRequest", request);
  const own = request.peerURLs.join(",");
  host.observe("etcd.waiting", () => ({ host: host.name }));
  host.log("Asks the cluster for the id of this member.", () => ({ urls }));
  for (;;) {
    for (const url of urls) {
      const link = await linkAnonymously(host, url);
      const response = await link?.ask({ id: 1, method: "cluster/member/start", body, session: null }, ANSWER_US_MAX);
      link?.close();
      if (response?.error === "") {
        const { header, ID } = decodeBytes("MemberStartResponse", response.body);
        return { cluster: Number(header?.cluster_id), id: Number(ID) };
      }
      const reason = refusalOf(response?.error ?? "")?.reason;
      if (reason === "member-not-found")
        throw new MemberError(`The cluster has no member with the peer URL ${own}. Add one with "member add" first.`);
      if (reason === "member-exists")
        throw new MemberError(`The member at ${own} has run with another data directory. Remove it and add a new one.`);
    }
    await host.timers.sleep(ASK_EVERY_US);
  }
}
