// Replace the bodies of these methods with calls of your own library.
package main

import (
	"context"
	"os"
	"time"

	"seedbed/workload"
)

type queue struct{}

func (queue) Enqueue(ctx context.Context, job string) error {
	_, err := redis(ctx, "RPUSH", "jobs", job)
	return err
}

// A job stays in its worker's own list until it is done, so a worker that restarts finds it again.
func (queue) Work(ctx context.Context, handle func(job string)) error {
	own := "working:" + os.Getenv("HOSTNAME")
	for {
		job, err := redis(ctx, "LINDEX", own, "0")
		if err == nil && job == "" {
			job, err = redis(ctx, "BLMOVE", "jobs", own, "LEFT", "RIGHT", "1")
		}
		if err != nil {
			time.Sleep(200 * time.Millisecond)
		} else if job != "" {
			handle(job)
			redis(ctx, "LREM", own, "1", job)
		}
	}
}

func main() { workload.ServeQueue(queue{}) }
