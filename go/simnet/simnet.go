// Package simnet gives a Go program TCP connections inside Seedbed's simulation.
//
// In a build for GOOS=js, connections use the simulated network of the program's host. In any other build the functions
// call package net, so one source serves both. Connections have the method CloseWrite, as *net.TCPConn has.
package simnet

import (
	"context"
	"net"
	"time"
)

// Listen is like net.Listen. The simulation has only the networks "tcp", "tcp4" and "tcp6".
func Listen(network, address string) (net.Listener, error) {
	return listen(network, address)
}

// Dial is like net.Dial. In the simulation, the name of every host resolves.
func Dial(network, address string) (net.Conn, error) {
	return dial(context.Background(), network, address)
}

// DialTimeout is like net.DialTimeout.
func DialTimeout(network, address string, timeout time.Duration) (net.Conn, error) {
	if timeout == 0 {
		return Dial(network, address)
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return dial(ctx, network, address)
}

// DialContext is like the method of net.Dialer, and fits the field of http.Transport.
func DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return dial(ctx, network, address)
}
