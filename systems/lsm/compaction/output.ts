/** Writes the output tables of one flush or compaction. */
import type { File } from "../../../sim/host.ts";
import { GrowableBuffer } from "../bytes.ts";
import { closeQuietly, numberedPath } from "../files.ts";
import { TableBuilder } from "../table/builder.ts";
import { Table } from "../table/table.ts";
import type { Tree } from "../tree.ts";

export class Output {
  /** The builder of the table being written. It is replaced after each `endTable`. */
  builder: TableBuilder;
  readonly #tree: Tree;
  readonly #sweptSequence: number;
  readonly #buffer = new GrowableBuffer();
  readonly #tables: Table[] = [];
  /** The numbers of all files that this output has created. */
  readonly #created: number[] = [];
  #current: { readonly number: number; readonly file: File } | null = null;

  constructor(tree: Tree, sweptSequence: number) {
    this.#tree = tree;
    this.#sweptSequence = sweptSequence;
    this.builder = new TableBuilder(tree.context, this.#buffer);
  }

  /** Writes the builder's complete blocks to the current table's file. */
  async write(): Promise<void> {
    if (this.builder.bytes === 0) return;
    const { file } = await this.#open();
    await this.builder.drain((offset, bytes) => file.write(offset, bytes));
  }

  /** Completes and syncs the current table, if it has an entry. */
  async endTable(): Promise<void> {
    if (this.builder.bytes === 0) return;
    const { number, file } = await this.#open();
    const info = this.builder.finish(number, this.#sweptSequence);
    await this.write();
    await file.sync();
    await this.close();
    this.#tables.push(new Table(info));
    this.builder = new TableBuilder(this.#tree.context, this.#buffer);
    this.#tree.context.host.mark("lsm.table-written");
  }

  /** Completes the last table, and returns all tables once their contents and directory entries are durable. */
  async finish(): Promise<Table[]> {
    const { host, directory } = this.#tree.context;
    await this.endTable();
    if (this.#tables.length > 0) await host.disk.syncDir(directory);
    return this.#tables;
  }

  /** Closes the current table's file. An incomplete table stays on disk until the next recovery deletes it. */
  async close(): Promise<void> {
    if (this.#current !== null) await closeQuietly(this.#current.file);
    this.#current = null;
  }

  /** Closes and removes all tables of this output, which must not be installed. */
  async discard(): Promise<void> {
    const { host, directory } = this.#tree.context;
    await this.close();
    for (const number of this.#created.splice(0)) await host.disk.unlink(numberedPath(directory, number, "table"));
  }

  async #open(): Promise<{ readonly number: number; readonly file: File }> {
    if (this.#current !== null) return this.#current;
    const { host, directory } = this.#tree.context;
    const number = this.#tree.newNumber();
    const file = await host.disk.open(numberedPath(directory, number, "table"), { create: true, exclusive: true });
    this.#created.push(number);
    return (this.#current = { number, file });
  }
}
