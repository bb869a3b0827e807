/** The engines and their peers behind one interface, each used in the fastest way that its documentation shows. */
export type Pair = readonly [Uint8Array, Uint8Array];

export type Contender = {
  write(pairs: readonly Pair[]): Promise<unknown> | undefined;
  get(key: Uint8Array): Promise<Uint8Array | undefined> | Uint8Array | undefined;
  /** Reads every entry, and returns the number of bytes in the values. */
  scan(): Promise<number>;
  close(): Promise<void>;
};

export const CACHE_BYTES: number = 32 * 1024 * 1024;
const SCAN_COUNT = 1_000;

async function sumOf(next: () => Promise<readonly Pair[]>): Promise<number> {
  let bytes = 0;
  for (let entries = await next(); entries.length > 0; entries = await next())
    for (const entry of entries) bytes += entry[1].length;
  return bytes;
}

function ofStore(store): Contender {
  return {
    write: (pairs) => store.write(pairs.map(([key, value]) => ({ key, value }))),
    get: (key) => store.get(key),
    scan: async () => {
      const cursor = store.iterator();
      return await sumOf(() => cursor.nextMany(SCAN_COUNT)).finally(() => cursor.close());
    },
    close: () => store.close(),
  };
}

export const CONTENDERS: { readonly [name: string]: (directory: string) => Promise<Contender> } = {
  lsm: async (directory) =>
    ofStore(await (await import("../../../systems/lsm/node/index.ts")).open(directory, { cacheBytes: CACHE_BYTES })),
  blink: async (directory) =>
    ofStore(await (await import("../../../systems/blink/node/index.ts")).open(directory, { cacheBytes: CACHE_BYTES })),
  "classic-level": async (directory) => {
    const { ClassicLevel } = await import("classic-level");
    const db = new ClassicLevel(directory, { keyEncoding: "buffer", valueEncoding: "buffer", cacheSize: CACHE_BYTES });
    await db.open();
    return {
      write: (pairs) => {
        const batch = db.batch();
        for (const [key, value] of pairs) batch.put(key, value);
        return batch.write();
      },
      get: (key) => db.getSync(key),
      scan: async () => {
        const iterator = db.iterator({ highWaterMarkBytes: 1 << 20 });
        return await sumOf(() => iterator.nextv(SCAN_COUNT)).finally(() => iterator.close());
      },
      close: () => db.close(),
    };
  },
  "rocksdb-native": async (directory) => {
    const db = new (await import("rocksdb-native")).default(directory);
    await db.ready();
    return {
      write: (pairs) => {
        const batch = db.write({ capacity: pairs.length, autoDestroy: true });
        for (const [key, value] of pairs) batch.tryPut(key, value);
        return batch.flush();
      },
      get: (key) => db.get(key),
      scan: async () => {
        let bytes = 0;
        for await (const { value } of db.iterator({ capacity: SCAN_COUNT })) bytes += value.length;
        return bytes;
      },
      close: () => db.close(),
    };
  },
  lmdb: async (directory) => {
    const db = (await import("lmdb")).open({
      path: directory,
      keyEncoding: "binary",
      encoding: "binary",
      noSync: true,
    });
    return {
      write: (pairs) =>
        void db.transactionSync(() => {
          for (const [key, value] of pairs) db.putSync(key, value);
        }),
      get: (key) => db.get(key),
      scan: async () => {
        let bytes = 0;
        for (const { value } of db.getRange({ start: Buffer.of(0) })) bytes += value.length;
        return bytes;
      },
      close: () => db.close(),
    };
  },
};
