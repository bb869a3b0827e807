// A server that gets stuck after a restart, in the way that MODE names. A way that ends with "!" needs no restart.
package main

import (
	"errors"
	"log"
	"net"
	"os"
	"runtime"
	"strings"
	"sync"
	"time"
)

var ways = map[string]func(){
	"fatal":  func() { log.Fatal("cannot open the store") },
	"logs":   logs,
	"closed": closed,
	"polls":  polls,
	"locks":  locks,
	"pair":   pair,
	"spawns": spawns,
	"calls":  calls,
	"yields": yields,
	"timed":  func() { time.Sleep(1500 * time.Millisecond); polls() },
	"waits": func() {
		for end := time.Now().Add(2 * time.Second); time.Now().Before(end); {
		}
	},
	"sends": func() {
		numbers := make(chan int)
		go func() {
			for range numbers {
			}
		}()
		for i := 0; i < 3_000_000; i++ {
			numbers <- i
		}
	},
}

func logs() {
	for i := 0; ; i++ {
		log.Println("attempt", i, errors.New("has failed"))
	}
}

func closed() {
	done := make(chan int)
	close(done)
	for {
		<-done
	}
}

func polls() {
	never := make(chan int)
	for {
		select {
		case <-never:
		default:
		}
	}
}

var mutex sync.Mutex

func locks() {
	for {
		mutex.Lock()
		mutex.Unlock()
	}
}

func pair() {
	there, back := make(chan int), make(chan int)
	go func() {
		for number := range there {
			back <- number
		}
	}()
	for {
		there <- 1
		<-back
	}
}

func spawns() {
	time.Now()
	go spawns()
}

func calls() {
	for {
		os.Getpid()
	}
}

func yields() {
	for {
		runtime.Gosched()
	}
}

func main() {
	mode := os.Getenv("MODE")
	listener, _ := net.Listen("tcp", ":80")
	if _, err := os.ReadFile("marker"); err == nil || strings.HasSuffix(mode, "!") {
		go ways[strings.TrimSuffix(mode, "!")]()
	}
	os.WriteFile("marker", nil, 0o644)
	for {
		conn, _ := listener.Accept()
		mutex.Lock()
		log.Println("a client has connected")
		mutex.Unlock()
		conn.Close()
	}
}
