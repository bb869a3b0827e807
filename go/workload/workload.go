// Package workload makes a Go program the participant of one of Seedbed's workloads.
//
// The program sets up its library, and then calls the Serve function of its workload. That function does not return.
// Each call of a method has a goroutine of its own, so calls can overlap.
//
// A method that returns nil has taken effect. One that returns ErrRefused has certainly had none. After any other
// error the outcome is unknown. A context ends after the scenario's timeoutUs, unless the method says otherwise.
//
// Servers too can call Action, State, Agree, Always, Sometimes and Observe. These do nothing outside of a simulation.
package workload

import (
	"context"
	"errors"
	"reflect"
	"strconv"
)

// ErrRefused reports that a call certainly had no effect, as on a follower. It may be wrapped, to give a reason.
var ErrRefused = errors.New("refused")

// A Rester is a participant that can report what is still wrong once the system is idle, such as a leaked connection.
type Rester interface {
	// AtRest describes the remaining problem, or returns "" if there is none.
	AtRest(ctx context.Context) (string, error)
}

// Serve serves the general workload. Each exported method of p that takes a context first is an operation, whose name
// begins in lower case. It returns an error, or a result and an error. Arguments and results are converted as JSON.
func Serve(p any) {
	all, mistakes := operationsOf(p)
	s := newServer("workload", p, all)
	s.mistakes = append(s.mistakes, mistakes...)
	s.serve()
}

// KeyValue is the participant of keyValue. With the option hasCas, it must also be a Swapper.
type KeyValue interface {
	// Read returns "" for a key without a value.
	Read(ctx context.Context, key string) (string, error)
	Write(ctx context.Context, key, value string) error
}

// A Swapper sets a key's value to "to" if it currently equals "from", and reports whether it did.
type Swapper interface {
	CompareAndSwap(ctx context.Context, key, from, to string) (bool, error)
}

func ServeKeyValue(p KeyValue) {
	s := newServer("keyValue", p, functions{
		"read": func(c call) (any, error) {
			value, err := p.Read(c, c.text(0))
			if value == "" {
				return nil, err
			}
			return value, err
		},
		"write": func(c call) (any, error) { return nil, p.Write(c, c.text(0), c.text(1)) },
	})
	optional(s, "cas", p, methods(p).MethodByName("CompareAndSwap"), func(p Swapper, c call) (any, error) {
		return p.CompareAndSwap(c, c.text(0), c.text(1), c.text(2))
	})
	s.serve()
}

// Lock is the participant of lock. G is a grant, such as the library's lock object. It may also be a Fencer and a
// Holder. The contexts of a lock never end.
type Lock[G any] interface {
	// Acquire waits for the lock, or returns ErrRefused if it is taken. Call lost when this grant is lost.
	Acquire(ctx context.Context, lost func()) (G, error)
	// Release is called once for each grant, also after its loss.
	Release(ctx context.Context, grant G) error
}

// A Fencer returns the fencing token of a grant.
type Fencer[G any] interface {
	Token(grant G) int64
}

// A Holder reports if a grant is still valid, for a library that signals no loss. Holds is polled and must not block.
type Holder[G any] interface {
	Holds(grant G) bool
}

func ServeLock[G any](p Lock[G]) {
	var grants table[G]
	s := newServer("lock", p, functions{
		"acquire": func(c call) (any, error) {
			grant, err := p.Acquire(c.named(context.Background(), 0), func() { c.notify("") })
			if err != nil {
				return nil, err
			}
			return grants.add(grant), nil
		},
		"release": func(c call) (any, error) { return nil, p.Release(context.Background(), grants.take(c.number(0))) },
	})
	optional(s, "token", p, methods(p).MethodByName("Token"), func(p Fencer[G], c call) (any, error) {
		grant, _ := grants.find(c.number(0))
		return strconv.FormatInt(p.Token(grant), 10), nil
	})
	optional(s, "holds", p, methods(p).MethodByName("Holds"), func(p Holder[G], c call) (any, error) {
		grant, isOpen := grants.find(c.number(0))
		return isOpen && p.Holds(grant), nil
	})
	s.serve()
}

// Election is the participant of election. It campaigns by itself, and may also be a Follower.
type Election interface {
	// IsLeader is polled. The term is the leader's fencing token, or 0 if the library has none.
	IsLeader(ctx context.Context) (leads bool, term int64, err error)
}

// A Follower returns the name of the host that it believes to be the leader, or "" if it knows none.
type Follower interface {
	Leader(ctx context.Context) (string, error)
}

func ServeElection(p Election) {
	s := newServer("election", p, functions{
		"isLeader": func(c call) (any, error) {
			leads, term, err := p.IsLeader(c)
			return map[string]any{"leads": leads, "term": strconv.FormatInt(term, 10)}, err
		},
	})
	optional(s, "leader", p, methods(p).MethodByName("Leader"), func(p Follower, c call) (any, error) {
		name, err := p.Leader(c)
		if name == "" {
			return nil, err
		}
		return name, err
	})
	s.serve()
}

// Queue is the participant of queue.
type Queue interface {
	Enqueue(ctx context.Context, job string) error
	// Work starts the worker, which calls handle for each job and acknowledges it when handle has returned. It need
	// not return, and its context never ends. After an error, the process restarts.
	Work(ctx context.Context, handle func(job string)) error
}

func ServeQueue(p Queue) {
	newServer("queue", p, functions{
		"enqueue": func(c call) (any, error) { return nil, p.Enqueue(c.named(c, 1), c.text(0)) },
		"work":    func(c call) (any, error) { return nil, p.Work(c.named(context.Background(), 0), c.await) },
	}).serve()
}

// PubSub is the participant of pubSub.
type PubSub interface {
	Publish(ctx context.Context, message string) error
	// Subscribe calls hear for each message. It need not return, and its context never ends. After an error, the
	// process restarts.
	Subscribe(ctx context.Context, hear func(message string)) error
}

func ServePubSub(p PubSub) {
	newServer("pubSub", p, functions{
		"publish":   func(c call) (any, error) { return nil, p.Publish(c.named(c, 1), c.text(0)) },
		"subscribe": func(c call) (any, error) { return nil, p.Subscribe(c.named(context.Background(), 0), c.notify) },
	}).serve()
}

// RateLimit is the participant of rateLimit. Admit must not wait for a free slot.
type RateLimit interface {
	Admit(ctx context.Context) (bool, error)
}

func ServeRateLimit(p RateLimit) {
	newServer("rateLimit", p, functions{"admit": func(c call) (any, error) { return p.Admit(c) }}).serve()
}

// Membership is the participant of membership. View returns the host names that it considers alive.
type Membership interface {
	View(ctx context.Context) ([]string, error)
}

func ServeMembership(p Membership) {
	newServer("membership", p, functions{"view": func(c call) (any, error) { return list(p.View(c)) }}).serve()
}

// Replica is the participant of replicas. It may also be a Remover, a Stater, an Updater, a Settler and a ServerReader.
type Replica interface {
	Edit(ctx context.Context, item string) error
	Read(ctx context.Context) ([]string, error)
}

// A Remover removes an item that Read has returned.
type Remover interface {
	Remove(ctx context.Context, item string) error
}

// A Stater returns any state, besides the items, that must become equal on all replicas. It is encoded as JSON.
type Stater interface {
	State(ctx context.Context) (any, error)
}

// An Updater overwrites a key that replicas edit concurrently. State must show the result.
type Updater interface {
	Update(ctx context.Context, key, value string) error
}

// A Settler reports whether the library has nothing left to send or to receive.
type Settler interface {
	IsSettled(ctx context.Context) (bool, error)
}

// A ServerReader returns the items of the server's own copy.
type ServerReader interface {
	ReadServer(ctx context.Context) ([]string, error)
}

func ServeReplicas(p Replica) {
	s := newServer("replicas", p, functions{
		"edit": func(c call) (any, error) { return nil, p.Edit(c, c.text(0)) },
		"read": func(c call) (any, error) { return list(p.Read(c)) },
	})
	optional(s, "remove", p, methods(p).MethodByName("Remove"), func(p Remover, c call) (any, error) {
		return nil, p.Remove(c, c.text(0))
	})
	optional(s, "state", p, methods(p).MethodByName("State"), func(p Stater, c call) (any, error) { return p.State(c) })
	optional(s, "update", p, methods(p).MethodByName("Update"), func(p Updater, c call) (any, error) {
		return nil, p.Update(c, c.text(0), c.text(1))
	})
	optional(s, "isSettled", p, methods(p).MethodByName("IsSettled"), func(p Settler, c call) (any, error) {
		return p.IsSettled(c)
	})
	optional(s, "readServer", p, methods(p).MethodByName("ReadServer"), func(p ServerReader, c call) (any, error) {
		return list(p.ReadServer(c))
	})
	s.addItemUpdates(p)
	s.serve()
}

// Set is the participant of set.
type Set interface {
	Add(ctx context.Context, element string) error
	Read(ctx context.Context) ([]string, error)
}

func ServeSet(p Set) {
	newServer("set", p, functions{
		"add":  func(c call) (any, error) { return nil, p.Add(c, c.text(0)) },
		"read": func(c call) (any, error) { return list(p.Read(c)) },
	}).serve()
}

// Counter is the participant of counter.
type Counter interface {
	Add(ctx context.Context, amount int64) error
	Read(ctx context.Context) (int64, error)
}

func ServeCounter(p Counter) {
	newServer("counter", p, functions{
		"add":  func(c call) (any, error) { return nil, p.Add(c, c.number(0)) },
		"read": func(c call) (any, error) { return p.Read(c) },
	}).serve()
}

// UniqueIDs is the participant of uniqueIds. For the guarantee "increasing", an id is an integer in decimal digits.
type UniqueIDs interface {
	Generate(ctx context.Context) (string, error)
}

func ServeUniqueIDs(p UniqueIDs) {
	newServer("uniqueIds", p, functions{"generate": func(c call) (any, error) { return p.Generate(c) }}).serve()
}

// A Step appends Value to the list of Key if F is "append", and reads that list if F is "read".
type Step struct {
	F, Key string
	Value  int
}

// Transactions is the participant of transactions.
type Transactions interface {
	// Transact returns one entry for each step, which for a read is the list. After an abort it returns ErrRefused.
	Transact(ctx context.Context, steps []Step) ([][]int, error)
}

func ServeTransactions(p Transactions) {
	newServer("transactions", p, functions{
		"transact": func(c call) (any, error) { return list(p.Transact(c, argument[[]Step](c, 0))) },
	}).serve()
}

// list converts a nil slice to an empty one, because JSON would encode nil as null.
func list[T any](items []T, err error) (any, error) {
	return append([]T{}, items...), err
}

// methods returns a value whose method set includes pointer receivers. Callers must look up only constant names, so
// that the linker can still drop unused methods.
func methods(participant any) reflect.Value {
	value := reflect.ValueOf(participant)
	if value.Kind() == reflect.Pointer {
		return value
	}
	return reflect.New(value.Type())
}
