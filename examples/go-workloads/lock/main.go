// Replace the bodies of these methods with calls of your own library.
package main

import (
	"context"
	"strconv"
	"time"

	"seedbed/workload"
)

const (
	take = `if redis.call("EXISTS", "lock") == 1 then return false end
		local token = redis.call("INCR", "tokens")
		redis.call("SET", "lock", token, "PX", 1000)
		return token`
	free = `if redis.call("GET", "lock") == ARGV[1] then redis.call("DEL", "lock") end`
)

type lock struct{}

type lease struct {
	token int64
	end   time.Time
}

// A library that reports the loss of a lease would call lost. This one has Holds instead.
func (lock) Acquire(ctx context.Context, lost func()) (lease, error) {
	// The lease lasts a second from some moment of the call, and the server's clock may be faster.
	end := time.Now().Add(900 * time.Millisecond)
	reply, err := redis(ctx, "EVAL", take, "0")
	if err == nil && reply == "" {
		err = workload.ErrRefused
	}
	token, _ := strconv.ParseInt(reply, 10, 64)
	return lease{token, end}, err
}

func (lock) Release(ctx context.Context, held lease) error {
	_, err := redis(ctx, "EVAL", free, "0", strconv.FormatInt(held.token, 10))
	return err
}

func (lock) Holds(held lease) bool  { return time.Now().Before(held.end) }
func (lock) Token(held lease) int64 { return held.token }

func main() { workload.ServeLock[lease](lock{}) }
