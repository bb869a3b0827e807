package workload

// The program and its host exchange lines of JSON over a device. The host's side is workloads/go-participant.ts.
// Users may vendor this package, so the protocol is versioned and must stay backward compatible.

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"reflect"
	"sync"
	"time"
)

const (
	devicePath = "/dev/seedbed"
	version    = 1
)

type functions map[string]func(call) (any, error)

type server struct {
	workload  string
	functions functions
	// Error messages about methods of the participant that have the wrong signature or receiver.
	mistakes []string
	device   *os.File
	// One channel for each callback that is waiting for the host to finish it.
	waiting table[chan struct{}]
}

// A request from the host calls the function F. If F is empty, it reports that the callback with this ID has finished.
type request struct {
	ID        int64
	F         string
	Args      []json.RawMessage
	TimeoutUs int64
}

type call struct {
	context.Context
	request
	server *server
}

func newServer(workload string, p any, required functions) *server {
	s := &server{workload: workload, functions: required, mistakes: []string{}}
	optional(s, "atRest", p, methods(p).MethodByName("AtRest"), func(p Rester, c call) (any, error) { return p.AtRest(c) })
	return s
}

// optional exposes a function if the participant implements I. A mismatched method of that name is an error.
func optional[I any](s *server, name string, participant any, method reflect.Value, run func(I, call) (any, error)) {
	if fitting, ok := participant.(I); ok {
		s.functions[name] = func(c call) (any, error) { return run(fitting, c) }
	} else if method.IsValid() {
		wanted := reflect.TypeOf((*I)(nil)).Elem().Method(0)
		if method.Type() == wanted.Type {
			s.mistakes = append(s.mistakes, fmt.Sprintf("%s has a pointer receiver, so pass a *%T.", wanted.Name, participant))
		} else {
			s.mistakes = append(s.mistakes, fmt.Sprintf("%s must be a %s, and is a %s.", wanted.Name, wanted.Type, method.Type()))
		}
	}
}

func (s *server) serve() {
	device, err := os.OpenFile(devicePath, os.O_RDWR, 0)
	if err != nil {
		fmt.Fprintln(os.Stderr, "This program runs only as the participant of a Seedbed workload: participant: go(path).")
		os.Exit(64)
	}
	s.device = device
	names := map[string]bool{}
	for name := range s.functions {
		names[name] = true
	}
	s.send(map[string]any{"version": version, "workload": s.workload, "functions": names, "mistakes": s.mistakes})
	for lines := bufio.NewReader(device); ; {
		var next request
		if err := json.Unmarshal(must(lines.ReadBytes('\n')), &next); err != nil {
			panic(err)
		}
		if next.F == "" {
			close(s.waiting.take(next.ID))
		} else {
			go s.answer(next)
		}
	}
}

func (s *server) answer(asked request) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(asked.TimeoutUs)*time.Microsecond)
	defer cancel()
	value, err := s.functions[asked.F](call{ctx, asked, s})
	switch {
	case err == ErrRefused:
		s.send(map[string]any{"id": asked.ID, "value": "refused"})
	case errors.Is(err, ErrRefused):
		s.send(map[string]any{"id": asked.ID, "value": "refused", "reason": err.Error()})
	case err != nil:
		s.send(map[string]any{"id": asked.ID, "error": err.Error()})
	default:
		s.send(map[string]any{"id": asked.ID, "value": value})
	}
}

func (s *server) send(message map[string]any) {
	must(s.device.Write(append(must(json.Marshal(message)), '\n')))
}

func (c call) text(i int) string  { return argument[string](c, i) }
func (c call) number(i int) int64 { return argument[int64](c, i) }

func argument[T any](c call, i int) (value T) {
	if err := json.Unmarshal(c.Args[i], &value); err != nil {
		panic(err)
	}
	return value
}

// notify invokes, on the host, the callback that belongs to this call. It does not wait.
func (c call) notify(text string) {
	c.server.send(map[string]any{"callback": c.ID, "text": text})
}

// await invokes this call's callback on the host, and blocks until the callback has finished.
func (c call) await(text string) {
	done := make(chan struct{})
	c.server.send(map[string]any{"callback": c.ID, "text": text, "waiter": c.server.waiting.add(done)})
	<-done
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

type table[T any] struct {
	mutex   sync.Mutex
	entries map[int64]T
	count   int64
}

func (t *table[T]) add(value T) int64 {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if t.entries == nil {
		t.entries = map[int64]T{}
	}
	t.count++
	t.entries[t.count] = value
	return t.count
}

func (t *table[T]) find(id int64) (T, bool) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	value, ok := t.entries[id]
	return value, ok
}

func (t *table[T]) take(id int64) T {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	defer delete(t.entries, id)
	return t.entries[id]
}
