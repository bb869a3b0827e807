/**
 * Tests schema changes with an extra document on each node of the scenario `crdt-document`. Each node is upgraded and
 * rolled back at random among three versions of the document's record type. A node sometimes makes more offline edits
 * than the document's log of recent updates can hold.
 */
import type { Host, HostRandom } from "../../sim/host.ts";
import * as crdt from "../../systems/crdt/index.ts";
import { Journal } from "../../systems/kit/journal.ts";
import type { NodeOptions } from "./document-base.ts";
import {
  ALL_FIELDS,
  editNotes,
  erasedContentIn,
  type Notes,
  RECORDS,
  TAG_CODEC,
  tallyOf,
  typeNotes,
} from "./document-records.ts";
import { type Relay, relay } from "./document-relay.ts";
import { reject, reportCall } from "./observation.ts";
import { mismatch } from "./plain-copy.ts";

const PORT = 7104;
/** The longest time that a node stays offline. It is well below the time that the nodes are given to converge. */
const AWAY_US_MAX = 2_500_000;
const NEVER_WRITES = { random: { uint32: (): number => 0 }, codecs: [TAG_CODEC] };

export class DeployedDevice {
  readonly #host: Host;
  readonly #options: NodeOptions;
  #document: Notes;
  #deploys = 0;
  #journal: Journal | null = null;
  #channels: Relay | null = null;
  #absences = 0;
  #stored: Promise<void> = Promise.resolve();
  #summary = "";

  static async start(host: Host, options: NodeOptions): Promise<DeployedDevice> {
    const device = new DeployedDevice(host, options);
    const current = (): Notes => device.#document;
    const files = { folder: "/notes", name: "notes", bytesMax: 6000, snapshot: () => [current().save()] };
    // The journal may have been written with any version of the document's record type.
    device.#journal = await Journal.open(host, { ...files, absorb: (bytes) => current().receive(bytes) });
    const peer = {
      version: () => current().version(),
      changesSince: (version: Uint8Array) => device.#withoutErased(current().changesSince(version)),
    };
    device.#channels = relay(
      host,
      PORT,
      peer,
      (bytes) => current().receive(bytes),
      () => device.#absences === 0,
    );
    device.#channels.keepAsking(options.nodes);
    device.#subscribe();
    device.#check();
    return device;
  }

  private constructor(host: Host, options: NodeOptions) {
    this.#host = host;
    this.#options = options;
    this.#document = this.#deploy();
  }

  /** Returns a string that is equal on nodes that have converged. It includes the fields that the node does not know. */
  summary(): string {
    return this.#summary;
  }

  /** Edits the document, perhaps after a deploy or while offline. Resolves when the changes are on disk. */
  act(random: HostRandom, operation: number): Promise<void> {
    if (random.chance(200_000)) {
      const saved = this.#document.save();
      this.#document = this.#deploy();
      this.#document.receive(saved);
      reportCall(this.#host, () => `loads the notes with the fields [${Object.keys(this.#document.fields)}]`);
      this.#subscribe();
    }
    if (random.chance(100_000)) {
      const awayUs = random.below(AWAY_US_MAX);
      this.#absences += 1;
      this.#host.spawn("absence", () => this.#host.timers.sleep(awayUs).then(() => void (this.#absences -= 1)));
      typeNotes(this.#document, random, random.between(10, 60));
    }
    editNotes(this.#document, random, operation);
    this.#check();
    return this.#stored;
  }

  /** Returns an empty document with a randomly chosen version of the record type, as after an upgrade or a rollback. */
  #deploy(): Notes {
    const random = this.#options.streamOf(`deploy ${++this.#deploys}`);
    const { logBytesMax } = this.#options;
    return new crdt.CrdtDocument(random.pick(RECORDS) as typeof ALL_FIELDS, {
      logBytesMax,
      random,
      codecs: [TAG_CODEC],
    });
  }

  #subscribe(): void {
    this.#document.subscribe(({ changes, isLocal, fields }) => {
      reportCall(this.#host, () => `${isLocal ? "edits" : "receives changes of"} the fields [${fields}] of the notes`);
      this.#stored = this.#journal!.append(changes);
      this.#channels!.send(this.#host.random.pick(this.#options.nodes), changes);
      if (!isLocal) this.#check();
    });
  }

  /**
   * Checks that the saved document contains every edit that is logged in its `facts` field. Also checks that the live
   * document agrees with the saved one on the fields that this node's version knows.
   */
  #check(): void {
    const whole = crdt.CrdtDocument.load(ALL_FIELDS, this.#document.save(), NEVER_WRITES);
    // Look for deleted content only in the changes that a new peer would be sent. The saved document also holds
    // buffered updates, which may still contain deleted content.
    this.#withoutErased(whole.changesSince(crdt.CrdtDocument.open(undefined, NEVER_WRITES).version()));
    const { actual, expected } = tallyOf(whole);
    reject(this.#host, "document-deploys", mismatch("the save of the notes", actual, expected));
    const [shown, value] = [this.#document.read(), whole.read()];
    reject(this.#host, "document-deploys", mismatch("the value of the notes", shown, partOf(value, shown)));
    this.#summary = JSON.stringify(value);
  }

  #withoutErased(bytes: Uint8Array): Uint8Array {
    const found = erasedContentIn(this.#document, bytes);
    this.#host.always(found === undefined, "document-erased", () => `a save or a catch-up has ${found}`);
    return bytes;
  }
}

/** Returns `value` with only the fields that `shown` has, at the top and in each card. */
function partOf(value: ReturnType<Notes["read"]>, shown: ReturnType<Notes["read"]>): object {
  const pick = (from: object, like: object = {}): object =>
    Object.fromEntries(Object.entries(from).filter(([field]) => field in like));
  return { ...pick(value, shown), cards: value.cards.map((card) => pick(card, shown.cards[0])) };
}
