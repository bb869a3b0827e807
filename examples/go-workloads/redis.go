package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"
)

// redis sends one command to the host db, on a connection of its own. It returns "" for a reply that is null.
func redis(ctx context.Context, words ...string) (string, error) {
	conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", "db:6379")
	if err != nil {
		return "", err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(2 * time.Second))
	command := fmt.Sprintf("*%d\r\n", len(words))
	for _, word := range words {
		command += fmt.Sprintf("$%d\r\n%s\r\n", len(word), word)
	}
	if _, err := conn.Write([]byte(command)); err != nil {
		return "", err
	}
	replies := bufio.NewReader(conn)
	line, err := replies.ReadString('\n')
	switch {
	case err != nil || line[1:] == "-1\r\n":
		return "", err
	case line[0] == '-':
		return "", errors.New(strings.TrimSpace(line[1:]))
	case line[0] == '$':
		line, err = replies.ReadString('\n')
		return strings.TrimSpace(line), err
	}
	return strings.TrimSpace(line[1:]), nil
}
