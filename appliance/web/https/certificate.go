package https

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"time"

	"gatehouse/store/textfile"
)

// ExpiryWarning leaves enough time to get a new certificate signed.
const ExpiryWarning = 30 * 24 * time.Hour

// ErrCertificate is returned if the API's certificate cannot be used.
var ErrCertificate = errors.New("the certificate cannot be used")

// Certificate holds a listener's certificate, and reloads it when its files change.
type Certificate struct {
	keyFile   string
	certFiles []string
	log       *slog.Logger

	mu      sync.Mutex
	changed fileTimes
	current *tls.Certificate
}

type fileTimes struct {
	certFile  string
	cert, key time.Time
}

// NewCertificate returns a certificate without reading it. It is in the first of certFiles that exists, or else in the last.
func NewCertificate(log *slog.Logger, keyFile string, certFiles ...string) *Certificate {
	return &Certificate{keyFile: keyFile, certFiles: certFiles, log: log}
}

// File returns the path of the certificate that is served.
func (s *Certificate) File() (path string) {
	for _, path = range s.certFiles {
		if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
			break
		}
	}
	return path
}

func modified(path string) time.Time {
	st, err := os.Stat(path)
	if err != nil {
		return time.Time{}
	}
	return st.ModTime()
}

// Get returns the certificate for a handshake. If new files are unusable, it keeps the old certificate.
func (s *Certificate) Get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	file := s.File()
	changed := fileTimes{file, modified(file), modified(s.keyFile)}
	if s.current != nil && changed == s.changed {
		return s.current, nil
	}
	s.changed = changed
	cert, err := textfile.ReadPair(file, s.keyFile, tls.X509KeyPair)
	if err == nil {
		s.current = &cert
		return s.current, nil
	}
	err = fmt.Errorf("%w: %s with %s: %w", ErrCertificate, file, s.keyFile, s.explainError(err))
	if s.current == nil {
		return nil, err
	}
	s.log.Error("the new certificate cannot be used; the old one stays in use", "error", err)
	return s.current, nil
}

// explainError replaces err with a clearer message for common mistakes. It returns other errors unchanged.
func (s *Certificate) explainError(err error) error {
	key, failed := textfile.ReadFile(s.keyFile)
	if failed != nil {
		return err
	}
	for block, rest := pem.Decode(key); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "ENCRYPTED PRIVATE KEY" || strings.Contains(block.Headers["Proc-Type"], "ENCRYPTED") {
			return errors.New("the key has a passphrase, which the node cannot ask for: remove it with 'openssl pkey -in KEY -out NEWKEY'")
		}
	}
	chain, failed := textfile.ReadFile(s.File())
	if failed != nil {
		return err
	}
	for n, rest := 0, chain; ; n++ {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			return err
		}
		if _, other := tls.X509KeyPair(pem.EncodeToMemory(block), key); n > 0 && other == nil {
			return fmt.Errorf("the key belongs to certificate %d in the file: the server's own must come first, then its issuers", n+1)
		}
	}
}

// Expiry returns when the served certificate expires.
func (s *Certificate) Expiry() time.Time {
	c, err := s.Get(nil)
	if err != nil {
		return time.Time{}
	}
	return c.Leaf.NotAfter
}

// Fingerprint returns the certificate's SHA-256 fingerprint.
func (s *Certificate) Fingerprint() string {
	c, err := s.Get(nil)
	if err != nil {
		return ""
	}
	sum := sha256.Sum256(c.Certificate[0])
	return hex.EncodeToString(sum[:])
}

// TLSConfig returns a listener's configuration, which allows only TLS 1.3. If asks is set, it requests a
// client certificate. The handshake proves possession of the key, and the gate checks that the certificate is
// registered. Browsers are not asked, because they would prompt their users.
func (s *Certificate) TLSConfig(asks bool) *tls.Config {
	c := &tls.Config{MinVersion: tls.VersionTLS13, GetCertificate: s.Get, NextProtos: []string{"h2", "http/1.1"}}
	if asks {
		c.ClientAuth = tls.RequestClientCert
	}
	return c
}
