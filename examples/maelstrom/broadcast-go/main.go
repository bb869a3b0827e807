// Broadcast by gossip, as in ../broadcast.mjs: a node repeats each value until its neighbour acknowledges it.
package main

import (
	"encoding/json"
	"log"
	"os"
	"sync"
	"time"
)

type request struct {
	Src  string
	Body struct {
		Type     string
		MsgID    int    `json:"msg_id"`
		NodeID   string `json:"node_id"`
		Topology map[string][]string
		Message  int
		News     []int
	}
}

type fields = map[string]any

var (
	lock   sync.Mutex
	id     string
	values []int
	known  = map[int]bool{}
	// For each neighbour, the values that it has not acknowledged.
	unsent = map[string]map[int]bool{}
	output = json.NewEncoder(os.Stdout)
)

func send(dest string, body fields) {
	if err := output.Encode(fields{"src": id, "dest": dest, "body": body}); err != nil {
		log.Fatal(err)
	}
}

func learn(news []int, from string) {
	for _, value := range news {
		if known[value] {
			continue
		}
		known[value] = true
		values = append(values, value)
		for peer, pending := range unsent {
			if peer != from {
				pending[value] = true
			}
		}
	}
}

func gossip() {
	lock.Lock()
	defer lock.Unlock()
	for peer, pending := range unsent {
		var news []int
		for value := range pending {
			news = append(news, value)
		}
		if len(news) > 0 {
			send(peer, fields{"type": "gossip", "news": news})
		}
	}
}

func handle(r request) {
	lock.Lock()
	defer lock.Unlock()
	reply := fields{"type": r.Body.Type + "_ok", "in_reply_to": r.Body.MsgID}
	switch r.Body.Type {
	case "init":
		id = r.Body.NodeID
	case "topology":
		for _, peer := range r.Body.Topology[id] {
			unsent[peer] = map[int]bool{}
		}
	case "broadcast":
		learn([]int{r.Body.Message}, "")
	case "read":
		reply["messages"] = values
	case "gossip":
		learn(r.Body.News, r.Src)
		reply = fields{"type": "gossip_ok", "news": r.Body.News}
	case "gossip_ok":
		for _, value := range r.Body.News {
			delete(unsent[r.Src], value)
		}
		return
	}
	send(r.Src, reply)
}

func main() {
	go func() {
		for range time.Tick(200 * time.Millisecond) {
			gossip()
		}
	}()
	for input := json.NewDecoder(os.Stdin); ; {
		var r request
		if err := input.Decode(&r); err != nil {
			log.Fatal(err)
		}
		handle(r)
	}
}
