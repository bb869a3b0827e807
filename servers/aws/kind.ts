/** Defines the emulated AWS server, which serves S3 (with the package fauxqs) and SQS. See docs/servers/aws.md. */
import type { ServerKind, ServerNode } from "../kind.ts";
import { PersistentConnection } from "../kit/persistent-connection.ts";
import { type Snapshot, type Store, type StoreContext, StoreError } from "../store.ts";
import { aws } from "./guest.ts";
import { PORT, PORTS, SNAPSHOTS } from "./service.ts";
import { Messages, NO_BODY, requestBytes } from "./wire.ts";

type Numbered = Snapshot & { readonly number: number };

export const AWS: ServerKind = {
  title: "S3 and SQS",
  port: PORT,
  portFor: (port) => (PORTS.includes(port) ? port : PORT),
  host: "aws",
  detection: { ports: [], isCluster: true },
  program: ({ definition: { queues = {} } }) => aws({ queues }),
  store,
};

/**
 * Returns the store that snapshots and restores S3 and SQS. The snapshots stay on the server and are restored by
 * number, so that no object has to cross the network.
 */
function store({ host }: StoreContext, { address }: ServerNode): Store<Numbered> {
  const connection = new PersistentConnection(host, address);
  const ask = async (method: string, target: string): Promise<Numbered> => {
    const { first, body } = await connection.ask(
      requestBytes({ method, target, headers: {}, body: NO_BODY }),
      (bytes) => {
        const responses = new Messages();
        responses.add(bytes);
        return responses.next();
      },
    );
    if (first[1] !== "200") throw new StoreError(`${address.host} rejected Seedbed's own request: ${body}`);
    return JSON.parse(body.toString());
  };
  return {
    read: () => ask("GET", SNAPSHOTS),
    restore: async ({ number }) => void (await ask("PUT", SNAPSHOTS + number)),
  };
}
