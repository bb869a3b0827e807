/** The kinds of entries. Every entry has a sequence number, which counts the changes since the database was created. */
export const PUT = 0;
export const DELETE = 1;
export const MERGE = 2;
/** This kind of entry occurs only in logs. Memtables and the manifest store range deletes separately. */
export const DELETE_RANGE = 3;
