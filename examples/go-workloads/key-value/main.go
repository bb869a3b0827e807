// Replace the bodies of these methods with calls of your own library.
package main

import (
	"context"

	"seedbed/workload"
)

type store struct{}

func (store) Read(ctx context.Context, key string) (string, error) {
	return redis(ctx, "GET", key)
}

func (store) Write(ctx context.Context, key, value string) error {
	_, err := redis(ctx, "SET", key, value)
	return err
}

func main() { workload.ServeKeyValue(store{}) }
