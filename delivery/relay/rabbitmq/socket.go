package rabbitmq

import (
	"bufio"
	"net"
	"sync"
)

// bufferedSocket can join writes. The library writes each message by itself, which costs both sides a system call.
type bufferedSocket struct {
	net.Conn
	mu      sync.Mutex
	buffer  *bufio.Writer
	holding bool
}

func newBufferedSocket(conn net.Conn) *bufferedSocket {
	return &bufferedSocket{Conn: conn, buffer: bufio.NewWriterSize(conn, 32<<10)}
}

// Write implements net.Conn.
func (s *bufferedSocket) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.holding {
		return s.buffer.Write(p)
	}
	return s.Conn.Write(p)
}

// hold buffers writes until flush is called.
func (s *bufferedSocket) hold() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.holding = true
}

// flush writes the buffer. After an error it closes the socket, so that the library stops waiting for confirmations.
func (s *bufferedSocket) flush() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.holding = false
	err := s.buffer.Flush()
	if err != nil {
		_ = s.Close()
	}
	return err
}
