package workload

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
)

// operationsOf returns the methods of p that Serve exposes, and a message for each whose signature is invalid.
func operationsOf(p any) (all functions, mistakes []string) {
	all = functions{}
	value := reflect.ValueOf(p)
	for i := 0; i < value.NumMethod(); i++ {
		name, method := value.Type().Method(i).Name, value.Method(i)
		form := method.Type()
		if form.NumIn() == 0 || form.In(0) != reflect.TypeOf((*context.Context)(nil)).Elem() {
			continue
		}
		last := form.NumOut() - 1
		if last < 0 || last > 1 || form.Out(last) != reflect.TypeOf((*error)(nil)).Elem() || form.IsVariadic() {
			mistakes = append(mistakes, name+" must have fixed parameters, and return an error, or a result and an error.")
		}
		all[strings.ToLower(name[:1])+name[1:]] = func(c call) (any, error) { return invoke(name, method, c) }
	}
	return all, mistakes
}

func invoke(name string, method reflect.Value, c call) (any, error) {
	if wanted := method.Type().NumIn() - 1; len(c.Args) != wanted {
		panic(fmt.Sprintf("%s takes %d arguments after its context, and got %d.", name, wanted, len(c.Args)))
	}
	args := []reflect.Value{reflect.ValueOf(c.Context)}
	for i, text := range c.Args {
		arg := reflect.New(method.Type().In(i + 1))
		if err := json.Unmarshal(text, arg.Interface()); err != nil {
			panic(fmt.Sprintf("argument %d of %s: %v", i+1, name, err))
		}
		args = append(args, arg.Elem())
	}
	results := method.Call(args)
	err, _ := results[len(results)-1].Interface().(error)
	if len(results) == 1 {
		return nil, err
	}
	return results[0].Interface(), err
}
