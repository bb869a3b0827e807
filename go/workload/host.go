package workload

// Assertions and hooks for any simulated Go program. The host's side is runtime/guests/go/host-device.ts.

import (
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"runtime"
)

// Agree fails the run as soon as one key gets two values, on any hosts or boots. Values are compared as JSON, so only
// exported fields count, and binary data must be a []byte.
func Agree(key string, value any) {
	report("agree", key, value)
}

// Always fails the property of this name if the condition is false.
func Always(condition bool, property string, details ...any) {
	if !condition {
		report("always", property, details)
	}
}

// Sometimes requires that the condition is true in some run of a campaign.
func Sometimes(condition bool, property string) {
	report("sometimes", property, condition)
}

// Observe publishes a record to the scenario's monitors, as JSON. The kind "state" exposes the program's state to the
// test's invariants, until the next such call.
func Observe(kind string, record any) {
	report("observe", kind, record)
}

// Action registers a function to call among the faults, such as a leadership transfer. It must preserve the guarantee.
func Action(name string, act func() error) {
	offer("action", name, func() (any, error) { return nil, act() })
}

// State registers a reader of state that must become equal, as JSON, on all running members. Return nil once removed.
func State(read func() any) {
	offer("state", "", func() (any, error) { return visible(read()), nil })
}

// connect opens the host's device and sends one message. It returns nil outside of a simulation.
func connect(f, name string, value any) *server {
	if runtime.GOARCH != "wasm" {
		return nil
	}
	device, err := os.OpenFile("/dev/seedbed-host", os.O_RDWR, 0)
	if err != nil && runtime.GOOS != "linux" {
		return nil
	}
	s := &server{device: must(device, err)}
	s.send(map[string]any{"f": f, "name": name, "value": visible(value)})
	return s
}

func report(f, name string, value any) {
	if s := connect(f, name, value); s != nil {
		s.device.Close()
	}
}

// offer registers a function with the host. Each byte that the host sends triggers one call, whose result is sent back.
func offer(f, name string, run func() (any, error)) {
	if s := connect(f, name, nil); s != nil {
		s.functions = functions{"": func(call) (any, error) { return run() }}
		go func() {
			for must(s.device.Read(make([]byte, 1))) > 0 {
				s.answer(request{})
			}
		}()
	}
}

// visible returns value, but panics for a struct without exported fields, whose JSON would equal that of any other.
func visible(value any) any {
	v := reflect.Indirect(reflect.ValueOf(value))
	if v.Kind() == reflect.Struct && v.NumField() > 0 && !v.Field(0).CanInterface() && string(must(json.Marshal(value))) == "{}" {
		panic(fmt.Sprintf("%T has no exported field, so Seedbed cannot see its value.", value))
	}
	return value
}
