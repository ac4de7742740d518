package testbed

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/cmd/internal/process"
)

// namespaces is where 'ip netns' keeps them.
const namespaces = "/run/netns"

// Endpoint is a source or destination of traffic: a machine or a client.
type Endpoint struct {
	Name string // m1, c1: its interface in the router has this name too

	lab       *Bed
	namespace string
	address   netip.Addr
}

// Addr returns the endpoint's address, which every other endpoint can reach.
func (p *Endpoint) Addr() netip.Addr { return p.address }

// Dial connects from this endpoint. address must be numeric, since the test bed has no DNS. It fits
// http.Transport.DialContext.
func (p *Endpoint) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	if _, err := netip.ParseAddrPort(address); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrConfig, err) // a name would be looked up on another thread
	}
	var conn net.Conn
	err := inNamespace(p.namespace, func() (err error) {
		conn, err = new(net.Dialer).DialContext(ctx, network, address)
		return err
	})
	return conn, err
}

// Listen listens on a TCP port of this endpoint, so that the harness can serve the machines across the test bed's network.
func (p *Endpoint) Listen(port uint16) (l net.Listener, err error) {
	err = inNamespace(p.namespace, func() (err error) {
		l, err = net.Listen("tcp", netip.AddrPortFrom(p.address, port).String())
		return err
	})
	return l, err
}

// ListenUDP listens on a UDP port of this endpoint.
func (p *Endpoint) ListenUDP(port uint16) (conn net.PacketConn, err error) {
	err = inNamespace(p.namespace, func() (err error) {
		conn, err = net.ListenPacket("udp", netip.AddrPortFrom(p.address, port).String())
		return err
	})
	return conn, err
}

// Enter starts a command in the endpoint's network, without a machine's disk and faults. It is a process.Launcher. Close kills
// what still runs.
func (p *Endpoint) Enter(cmd *exec.Cmd) (*process.Process, error) {
	if err := p.lab.starter.start(p.namespace, cmd); err != nil {
		return nil, err
	}
	return process.Watch(cmd, func(string) {}), nil
}

// ListenTLS is Listen with a new self-signed certificate for the endpoint's address, which it returns in PEM.
func (p *Endpoint) ListenTLS(port uint16) (l net.Listener, certificate string, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, "", err
	}
	template := &x509.Certificate{IPAddresses: []net.IP{p.address.AsSlice()}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(0, 0, 7)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		return nil, "", err
	}
	if l, err = p.Listen(port); err != nil {
		return nil, "", err
	}
	l = tls.NewListener(l, &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}})
	return l, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), nil
}

// inNamespace runs do in a network namespace. The sockets that it creates stay there.
func inNamespace(namespace string, do func() error) error {
	done := make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		home, err := os.Open("/proc/thread-self/ns/net")
		if err != nil {
			done <- err
			return
		}
		defer home.Close()
		if err = enter(filepath.Join(namespaces, namespace)); err == nil {
			err = do()
		}
		if back := unix.Setns(int(home.Fd()), unix.CLONE_NEWNET); back != nil {
			done <- errors.Join(err, back) // the thread stays locked, so it ends with this goroutine
			return
		}
		runtime.UnlockOSThread()
		done <- err
	}()
	return <-done
}

// enter moves the current thread, which must be locked, into a network namespace.
func enter(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := unix.Setns(int(f.Fd()), unix.CLONE_NEWNET); err != nil {
		return &os.PathError{Op: "setns", Path: path, Err: err}
	}
	return nil
}
