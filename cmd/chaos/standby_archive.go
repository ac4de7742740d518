package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/cmd/chaos/testbed"
	"gatehouse/cmd/internal/process"
	"gatehouse/store/backup"
)

// storeUser is the account on the S3 server, whose secret is storeUser + "-secret".
const storeUser = "root"

// archive is an S3 server that holds the backup. The sites reach it only through the test bed's network, so a cut
// separates a site from it.
type archive struct {
	*testbed.Endpoint
	request api.BackupRequest
	flags   []string // with which a command reads it

	gateway *exec.Cmd
	stdin   io.Closer // closing it ends the gateway
	front   *http.Server
}

// openArchive starts the S3 server of package s3test with its data in dir, and creates a recovery secret.
func openArchive(ctx context.Context, bed *testbed.Bed, dir string) (_ *archive, err error) {
	a := &archive{}
	defer func() {
		if err != nil {
			err = errors.Join(err, a.close())
		}
	}()
	if a.Endpoint, err = bed.AddClient(ctx); err != nil {
		return nil, err
	}
	if err := a.startGateway(ctx, dir); err != nil {
		return nil, fmt.Errorf("starting the S3 server: %w", err)
	}
	authority, err := a.serveTLS(filepath.Join(dir, "s3.sock"))
	if err != nil {
		return nil, err
	}
	secret, err := backup.NewSecret(rand.Reader)
	if err != nil {
		return nil, err
	}
	address, access := "https://"+a.Addr().String(), &api.StoreAccess{Key: storeUser, Secret: storeUser + "-secret"}
	a.request = api.BackupRequest{Target: address + "/data", KeysTarget: address + "/keys", Access: access, KeysAccess: access,
		StoreAuthority: &authority, Secret: secret.Text()}
	a.flags = []string{"--from", a.request.Target, "--keys-from", a.request.KeysTarget}
	credentials := fmt.Sprintf("%s %s %s\n%s %[2]s %[3]s\n", a.request.Target, access.Key, access.Secret, a.request.KeysTarget)
	for flag, content := range map[string]string{"secret-file": secret.Text(), "store-ca": authority, "store-credentials": credentials} {
		a.flags = append(a.flags, "--"+flag, filepath.Join(dir, flag))
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, flag), []byte(content), 0o600))
	}
	for _, bucket := range []string{"data", "keys"} { // the gateway serves each folder as a bucket
		err = errors.Join(err, os.Mkdir(filepath.Join(dir, "objects", bucket), 0o700))
	}
	return a, err
}

func (a *archive) startGateway(ctx context.Context, dir string) error {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	program := filepath.Join(dir, "server")
	// The flags are those of package s3test, so that the build comes from the cache.
	if err := process.Run(ctx, nil, "go", "build", "-C", "store/backup/s3test/server", "-gcflags=github.com/...=-N -l", "-o", program, "."); err != nil {
		return fmt.Errorf("building it, in the root of the repository: %w", err)
	}
	gateway := exec.Command(program, dir, storeUser)
	gateway.Stderr = os.Stderr
	stdin, err := gateway.StdinPipe()
	if err != nil {
		return err
	}
	if err := gateway.Start(); err != nil {
		return err
	}
	a.gateway, a.stdin = gateway, stdin
	return process.Await(ctx, "its socket", time.Minute, func(context.Context) error {
		_, err := os.Stat(filepath.Join(dir, "s3.sock"))
		return err
	})
}

// serveTLS forwards the endpoint's HTTPS port to the gateway's socket, and returns its certificate in PEM.
func (a *archive) serveTLS(socket string) (string, error) {
	l, certificate, err := a.ListenTLS(443)
	if err != nil {
		return "", err
	}
	quiet := log.New(io.Discard, "", 0)
	a.front = &http.Server{ErrorLog: quiet, ReadHeaderTimeout: time.Minute, Handler: &httputil.ReverseProxy{ErrorLog: quiet,
		Rewrite: func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", r.In.Host },
		Transport: &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 64, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		}},
	}}
	go func() { _ = a.front.Serve(l) }() // returns when the server is closed
	return certificate, nil
}

func (a *archive) close() (err error) {
	if a.front != nil {
		err = a.front.Close()
	}
	if a.gateway != nil {
		err = errors.Join(err, a.stdin.Close(), a.gateway.Wait())
	}
	return err
}
