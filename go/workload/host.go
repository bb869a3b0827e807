package workload

// What any simulated program can ask of its host. The other half is runtime/guests/go/host-device.ts.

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

// Observe publishes a record to the scenario's monitors, as JSON.
func Observe(kind string, record any) {
	report("observe", kind, record)
}

// Action offers something to do during the faults, such as a transfer of leadership. It must preserve the guarantee.
func Action(name string, act func() error) {
	offer("action", name, func() (any, error) { return nil, act() })
}

// State offers what must become equal on all running members, as JSON. A removed member returns nil.
func State(read func() any) {
	offer("state", "", func() (any, error) { return visible(read()), nil })
}

// connect returns nil outside of a simulation.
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

// offer answers each byte from the host with one call.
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

// visible refuses a struct of which JSON shows nothing, since it would equal every other.
func visible(value any) any {
	v := reflect.Indirect(reflect.ValueOf(value))
	if v.Kind() == reflect.Struct && v.NumField() > 0 && !v.Field(0).CanInterface() && string(must(json.Marshal(value))) == "{}" {
		panic(fmt.Sprintf("%T has no exported field, so Seedbed cannot see its value.", value))
	}
	return value
}
