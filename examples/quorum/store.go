package main

import (
	"encoding/json"
	"os"
	"sync"
)

type Entry struct {
	Key, Value string
	Version    int
}

// After orders entries. Concurrent writes may choose the same version, and then the value decides.
func (e Entry) After(other Entry) bool {
	return e.Version > other.Version || e.Version == other.Version && e.Value > other.Value
}

// A Store has one node's copy of the data, and appends each change to a journal.
type Store struct {
	mutex   sync.Mutex
	entries map[string]Entry
	journal *os.File
}

func openStore(name string) *Store {
	journal, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	check(err)
	store := &Store{entries: map[string]Entry{}, journal: journal}
	decoder, end := json.NewDecoder(journal), int64(0)
	for entry := (Entry{}); decoder.Decode(&entry) == nil; end = decoder.InputOffset() {
		store.entries[entry.Key] = entry
	}
	// A power loss may have torn the last entry. What remains must be durable, and so must the journal's name.
	check(journal.Truncate(end))
	check(journal.Sync())
	folder, err := os.Open(".")
	check(err)
	defer folder.Close()
	check(folder.Sync())
	return store
}

func (s *Store) Get(key string) Entry {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.entries[key]
}

func (s *Store) Put(entry Entry) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if entry.After(s.entries[entry.Key]) {
		check(json.NewEncoder(s.journal).Encode(entry))
		s.entries[entry.Key] = entry
	}
}
