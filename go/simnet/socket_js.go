package simnet

import (
	"io"
	"net"
	"os"
	"syscall"
	"syscall/js"
	"time"
)

var errnos = map[string]syscall.Errno{
	"EADDRINUSE":    syscall.EADDRINUSE,
	"EADDRNOTAVAIL": syscall.EADDRNOTAVAIL,
	"ECONNABORTED":  syscall.ECONNABORTED,
	"ECONNREFUSED":  syscall.ECONNREFUSED,
	"ECONNRESET":    syscall.ECONNRESET,
	"EHOSTUNREACH":  syscall.EHOSTUNREACH,
	"ENETUNREACH":   syscall.ENETUNREACH,
	"ENOTCONN":      syscall.ENOTCONN,
	"EPIPE":         syscall.EPIPE,
	"ETIMEDOUT":     syscall.ETIMEDOUT,
}

func errorOf(call, code string) error {
	if code == "EOF" {
		return io.EOF
	}
	if errno, ok := errnos[code]; ok {
		return os.NewSyscallError(call, errno)
	}
	return os.NewSyscallError(call, syscall.EINVAL)
}

// A socket turns the non-blocking calls of runtime/guests/go/sockets.ts into blocking ones. It needs no lock: under
// GOOS=js, a goroutine runs until it blocks.
type socket struct {
	handle   js.Value
	onWake   js.Func
	changed  chan struct{} // Closed and replaced whenever a blocked call should try again.
	isClosed bool
}

func newSocket(handle js.Value) *socket {
	s := &socket{handle: handle, changed: make(chan struct{})}
	s.onWake = js.FuncOf(func(js.Value, []js.Value) any {
		s.wake()
		return nil
	})
	handle.Set("wake", s.onWake)
	return s
}

func (s *socket) wake() {
	close(s.changed)
	s.changed = make(chan struct{})
}

// call retries the named socket method until it stops returning EAGAIN. Another goroutine may change the deadline.
func (s *socket) call(deadline *time.Time, name string, args ...any) (js.Value, error) {
	for {
		if s.isClosed {
			return js.Undefined(), net.ErrClosed
		}
		if !deadline.IsZero() && time.Until(*deadline) <= 0 {
			return js.Undefined(), os.ErrDeadlineExceeded
		}
		result := s.handle.Call(name, args...)
		if result.Type() != js.TypeString {
			return result, nil
		}
		if code := result.String(); code != "EAGAIN" {
			return js.Undefined(), errorOf(name, code)
		}
		s.wait(*deadline)
	}
}

func (s *socket) wait(deadline time.Time) {
	if deadline.IsZero() {
		<-s.changed
		return
	}
	timer := time.NewTimer(time.Until(deadline))
	defer timer.Stop()
	select {
	case <-s.changed:
	case <-timer.C:
	}
}

func (s *socket) close() error {
	if s.isClosed {
		return net.ErrClosed
	}
	s.isClosed = true
	s.handle.Call("close")
	s.onWake.Release()
	s.wake()
	return nil
}

// address returns the address of the socket's "local" or "remote" end.
func (s *socket) address(end string) *net.TCPAddr {
	endpoint := s.handle.Get(end)
	return &net.TCPAddr{IP: net.ParseIP(endpoint.Get("ip").String()), Port: endpoint.Get("port").Int()}
}
