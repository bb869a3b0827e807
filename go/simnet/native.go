//go:build !js

package simnet

import "net"

var (
	listen = net.Listen
	dial   = new(net.Dialer).DialContext
)
