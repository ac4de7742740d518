// Command provider is an OpenID provider for tests: that of zitadel/oidc with its example
// users, over TLS on this machine. It has a module of its own, so that what it needs is no
// part of the product's.
//
// Its argument is the address to which it may send browsers back. It prints the issuer and
// its certificate as JSON, and ends with its standard input.
package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"io"
	"log"
	"log/slog"
	"math/big"
	"net"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"github.com/zitadel/oidc/v3/example/server/exampleop"
	"github.com/zitadel/oidc/v3/example/server/storage"
	"github.com/zitadel/oidc/v3/pkg/oidc"
)

// store adds group membership to the example users.
type store struct {
	*storage.Storage
	hasLeft *atomic.Bool // the next answer lacks the groups with a role
}

func (s store) SetUserinfoFromToken(ctx context.Context, info *oidc.UserInfo, token, subject, origin string) error {
	err := s.Storage.SetUserinfoFromToken(ctx, info, token, subject, origin)
	groups := []string{"everybody"}
	if subject == "id1" && !s.hasLeft.Swap(false) {
		groups = append(groups, "kyc-review", "kyc-compliance")
	}
	info.AppendClaims("groups", groups)
	return err
}

func main() {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		log.Fatal(err)
	}
	certificate, authority, err := own()
	if err != nil {
		log.Fatal(err)
	}
	issuer := "https://" + l.Addr().String()
	storage.RegisterClients(storage.WebClient("gatehouse", "a shared secret", os.Args[1]))
	users := store{storage.NewStorage(storage.NewUserStore(issuer)), &atomic.Bool{}}
	handler := http.NewServeMux()
	handler.Handle("/", exampleop.SetupServer(issuer, users, slog.New(slog.DiscardHandler), false))
	handler.HandleFunc("/leave", func(http.ResponseWriter, *http.Request) { users.hasLeft.Store(true) })
	if err := json.NewEncoder(os.Stdout).Encode(map[string]string{"issuer": issuer, "authority": authority}); err != nil {
		log.Fatal(err)
	}
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		os.Exit(0)
	}()
	log.Fatal(http.Serve(tls.NewListener(l, &tls.Config{Certificates: []tls.Certificate{certificate}}), handler))
}

// own creates a certificate and its CA, like a bank's internal CA would.
func own() (c tls.Certificate, authority string, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return c, "", err
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), err
}
