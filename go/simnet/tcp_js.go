package simnet

import (
	"context"
	"errors"
	"io"
	"net"
	"strconv"
	"sync"
	"syscall/js"
	"time"
)

// Maximum size of one write to the socket. Larger writes are split, so they block and time out as on a real socket.
const writeBytesMax = 16 << 10

var (
	sockets    = js.Global().Get("seedbed")
	uint8Array = js.Global().Get("Uint8Array")
	never      = new(time.Time)
)

// open creates a socket by calling the host's "listen" or "dial", as op specifies.
func open(op, network, address string) (*socket, error) {
	if sockets.IsUndefined() {
		return nil, errors.New("simnet: this build for GOOS=js runs only in Seedbed")
	}
	if network != "tcp" && network != "tcp4" && network != "tcp6" {
		return nil, net.UnknownNetworkError(network)
	}
	host, service, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	port, err := strconv.ParseUint("0"+service, 10, 16)
	if err != nil {
		return nil, &net.AddrError{Err: "invalid port", Addr: service}
	}
	result := sockets.Call(op, host, port)
	if result.Type() != js.TypeString {
		return newSocket(result), nil
	}
	if result.String() == "ENOTFOUND" {
		return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
	}
	return nil, errorOf(op, result.String())
}

// A name is a net.Addr that holds an unresolved address exactly as the program passed it, for error messages.
type name string

func (name) Network() string  { return "tcp" }
func (n name) String() string { return string(n) }

func listen(network, address string) (net.Listener, error) {
	s, err := open("listen", network, address)
	if err != nil {
		return nil, &net.OpError{Op: "listen", Net: network, Addr: name(address), Err: err}
	}
	return &listener{s, s.address("local")}, nil
}

func dial(ctx context.Context, network, address string) (net.Conn, error) {
	s, err := open("dial", network, address)
	for err == nil {
		if err = ctx.Err(); err != nil {
			break
		}
		result := s.handle.Call("connected")
		if result.Type() != js.TypeString {
			return newConn(s), nil
		}
		if code := result.String(); code != "EAGAIN" {
			err = errorOf("connect", code)
			break
		}
		select {
		case <-s.changed:
		case <-ctx.Done():
		}
	}
	if s != nil {
		s.close()
	}
	return nil, &net.OpError{Op: "dial", Net: network, Addr: name(address), Err: err}
}

type listener struct {
	socket *socket
	local  net.Addr
}

func (l *listener) Accept() (net.Conn, error) {
	handle, err := l.socket.call(never, "accept")
	if err != nil {
		return nil, l.wrap("accept", err)
	}
	return newConn(newSocket(handle)), nil
}

func (l *listener) Close() error   { return l.wrap("close", l.socket.close()) }
func (l *listener) Addr() net.Addr { return l.local }

func (l *listener) wrap(op string, err error) error {
	if err == nil {
		return nil
	}
	return &net.OpError{Op: op, Net: "tcp", Addr: l.local, Err: err}
}

type conn struct {
	socket                      *socket
	local, remote               net.Addr
	readDeadline, writeDeadline time.Time
	writing                     sync.Mutex // The parts of concurrent writes must not mix.
}

func newConn(s *socket) *conn {
	return &conn{socket: s, local: s.address("local"), remote: s.address("remote")}
}

func (c *conn) Read(p []byte) (int, error) {
	if len(p) == 0 && !c.socket.isClosed {
		return 0, nil
	}
	bytes, err := c.socket.call(&c.readDeadline, "read", len(p))
	if err != nil {
		return 0, c.wrap("read", err)
	}
	return js.CopyBytesToGo(p, bytes), nil
}

func (c *conn) Write(p []byte) (written int, err error) {
	c.writing.Lock()
	defer c.writing.Unlock()
	for {
		part := p[written:]
		if len(part) > writeBytesMax {
			part = part[:writeBytesMax]
		}
		bytes := uint8Array.New(len(part))
		js.CopyBytesToJS(bytes, part)
		if _, err := c.socket.call(&c.writeDeadline, "write", bytes); err != nil {
			return written, c.wrap("write", err)
		}
		if written += len(part); written == len(p) {
			return written, nil
		}
	}
}

// CloseWrite ends the sending direction. The connection can still be read.
func (c *conn) CloseWrite() error {
	_, err := c.socket.call(never, "closeWrite")
	return c.wrap("close", err)
}

func (c *conn) Close() error         { return c.wrap("close", c.socket.close()) }
func (c *conn) LocalAddr() net.Addr  { return c.local }
func (c *conn) RemoteAddr() net.Addr { return c.remote }

func (c *conn) SetDeadline(t time.Time) error      { return c.setDeadlines(t, t) }
func (c *conn) SetReadDeadline(t time.Time) error  { return c.setDeadlines(t, c.writeDeadline) }
func (c *conn) SetWriteDeadline(t time.Time) error { return c.setDeadlines(c.readDeadline, t) }

func (c *conn) setDeadlines(read, write time.Time) error {
	if c.socket.isClosed {
		return c.wrap("set", net.ErrClosed)
	}
	c.readDeadline, c.writeDeadline = read, write
	c.socket.wake()
	return nil
}

func (c *conn) wrap(op string, err error) error {
	if err == nil || err == io.EOF {
		return err
	}
	return &net.OpError{Op: op, Net: "tcp", Source: c.local, Addr: c.remote, Err: err}
}
