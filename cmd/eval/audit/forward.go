package audit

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
	"io"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"time"

	"gatehouse/appliance/ops/auditlog"
	"gatehouse/appliance/ops/auditlog/forwarding"
	"gatehouse/cmd/eval/figure"
)

func forwardFigures() []figure.Figure {
	return []figure.Figure{figure.Info("audit_forward_file", "per_s", 0), figure.Info("audit_forward_syslog", "per_s", 0)}
}

// maxForwarded limits the number of forwarded events.
const maxForwarded = 100_000

// logPrefix is the first part of one log.
type logPrefix struct {
	*auditlog.Service
	log  string
	size int64
}

func (b *logPrefix) Logs() ([]string, error) { return []string{b.log}, nil }

func (b *logPrefix) Size(log string) (origin string, size int64, err error) {
	origin, size, err = b.Service.Size(log)
	return origin, min(size, b.size), err
}

// forwards sends events to a file and to a receiver on this machine.
func (s *measurement) forwards(ctx context.Context) (err error) {
	source := &logPrefix{s.log.service, s.log.tenant, min(s.size, maxForwarded)}
	listener, ca, err := listenTLS(s.dir)
	if err != nil {
		return err
	}
	defer listener.Close()
	go discardAll(listener)
	t := figure.Table{Title: fmt.Sprintf("Forwarding of %d pending events", source.size), Head: []string{"to", "events a second"},
		Note: "From the first batch to the last. A batch counts when the file is synced, or when it is written to the connection of the\n" +
			"syslog receiver (TLS, on this machine)."}
	for _, to := range []struct{ figure, name, address string }{
		{"audit_forward_file", "a file", "file://" + filepath.Join(s.dir, "forwarded.json")},
		{"audit_forward_syslog", "syslog", "syslog+tls://" + listener.Addr().String() + "?ca=" + ca},
	} {
		rate, err := s.forward(ctx, source, to.address)
		if err != nil {
			return fmt.Errorf("%s: %w", to.name, err)
		}
		t.Add(to.name, fmt.Sprintf("%.0f", rate))
		s.Measure(to.figure, rate)
	}
	s.Table(t)
	return nil
}

// forwardTime is the timeout for forwarding.
const forwardTime = 5 * time.Minute

// forward returns the rate at which one sink accepts events.
func (s *measurement) forward(ctx context.Context, source *logPrefix, address string) (perSecond float64, err error) {
	target, err := forwarding.ParseSink(address)
	if err != nil {
		return 0, err
	}
	f, err := forwarding.New(forwarding.Config{Dir: filepath.Join(s.dir, "cursors"), Sinks: []forwarding.Target{target},
		Logs: source, Node: s.log.acts.Node, Version: "eval"})
	if err != nil {
		return 0, err
	}
	ctx, stop := context.WithTimeout(ctx, forwardTime)
	defer stop()
	running, end := context.WithCancel(ctx)
	done := make(chan error, 1)
	go func() { done <- f.Run(running) }()
	var begin time.Time
	var first, sent uint64
	for sent < uint64(source.size) && ctx.Err() == nil {
		time.Sleep(time.Millisecond)
		if sent = f.Status()[0].Sent; first == 0 && sent > 0 {
			begin, first = time.Now(), sent
		}
	}
	took, trouble := time.Since(begin).Seconds(), f.Status()[0].LastError
	end()
	if err := errors.Join(<-done, ctx.Err()); err != nil {
		return 0, fmt.Errorf("%d of %d events were taken: %w %s", sent, source.size, err, trouble)
	}
	return float64(sent-first) / took, nil
}

// listenTLS listens on this machine, and returns the path of its certificate.
func listenTLS(dir string) (_ net.Listener, ca string, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, "", err
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		return nil, "", err
	}
	ca = filepath.Join(dir, "receiver.pem")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600); err != nil {
		return nil, "", err
	}
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}})
	return l, ca, err
}

// discardAll discards the data of all connections until the listener is closed.
func discardAll(l net.Listener) {
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		go func() {
			_, _ = io.Copy(io.Discard, c) // errors do not matter
			c.Close()
		}()
	}
}
