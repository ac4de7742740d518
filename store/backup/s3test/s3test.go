// Package s3test runs a real S3 server for tests: the Versity gateway, with versioning, object lock
// and accounts with limited permissions. The first use builds it from the module in the folder
// server; after that it comes from Go's build cache.
package s3test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"encoding/pem"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"gatehouse/store/backup"
	"gatehouse/store/testtier"
)

// User is an account on the server. It has the same permissions in every bucket.
type User string

// The accounts. Only Root may read a bucket's configuration.
const (
	Root       User = "root"        // may do everything
	AppendOnly User = "append-only" // may read, write and list objects
	HideOnly   User = "hide-only"   // may also delete objects, but not versions
	NoListing  User = "no-listing"  // may also delete versions, but not list them
	Pruner     User = "pruner"      // may also list versions and see their retention
)

// BucketOptions describes a bucket to create.
type BucketOptions struct {
	Versioned bool
	Lock      bool // enables object lock, and with it versioning
	LockDays  uint // default retention in compliance mode; implies Lock
}

// Server is a running S3 server.
type Server struct {
	URL       string        // https://127.0.0.1:PORT
	Authority string        // its certificate in PEM
	Admin     *minio.Client // acts as Root
}

// Start runs a server until the test ends.
func Start(t testing.TB) *Server {
	t.Helper()
	testtier.RequireFull(t, "an S3 server")
	socket := startGateway(t)
	// The gateway cannot report a port that the kernel chose, so TLS ends here.
	front := httptest.NewUnstartedServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", r.In.Host },
		Transport: &http.Transport{DisableCompression: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		}},
		ErrorLog: log.New(io.Discard, "", 0),
	})
	front.Config.ErrorLog = log.New(io.Discard, "", 0)
	front.StartTLS()
	t.Cleanup(front.Close)
	admin, err := minio.New(front.Listener.Addr().String(), &minio.Options{
		Creds: credentials.NewStaticV4(string(Root), Root.credentials().Secret, ""), Secure: true, Region: "us-east-1", Transport: front.Client().Transport,
	})
	failOnError(t, err)
	return &Server{front.URL, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw})), admin}
}

// startGateway builds and runs the gateway, and returns its socket once it listens.
func startGateway(t testing.TB) (socket string) {
	t.Helper()
	source, err := exec.Command("go", "list", "-f", "{{.Dir}}", "gatehouse/store/backup/s3test").Output()
	failOnError(t, err)
	dir, err := os.MkdirTemp("", "s3") // t.TempDir can be too long for a socket's name
	failOnError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	// Optimising the gateway would take longer than all tests that use it.
	cmd := exec.Command("go", "run", "-gcflags=github.com/...=-N -l -dwarf=false", ".", dir,
		string(Root), string(AppendOnly), string(HideOnly), string(NoListing), string(Pruner))
	cmd.Dir = filepath.Join(strings.TrimSpace(string(source)), "server")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	stdin, err := cmd.StdinPipe()
	failOnError(t, err)
	stdout, err := cmd.StdoutPipe()
	failOnError(t, err)
	failOnError(t, cmd.Start())
	t.Cleanup(func() {
		stdin.Close()
		if err := cmd.Wait(); err != nil {
			t.Errorf("S3 server: %v\n%s", err, &stderr)
		}
	})
	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		if lines.Text() == "ready" {
			go io.Copy(io.Discard, stdout)
			return filepath.Join(dir, "s3.sock")
		}
	}
	t.Fatal("the S3 server did not start")
	return ""
}

// CreateBucket creates a bucket that all accounts may use.
func (s *Server) CreateBucket(t testing.TB, name string, b BucketOptions) {
	t.Helper()
	ctx := t.Context()
	failOnError(t, s.Admin.MakeBucket(ctx, name, minio.MakeBucketOptions{ObjectLocking: b.Lock || b.LockDays > 0}))
	if b.Versioned {
		failOnError(t, s.Admin.EnableVersioning(ctx, name))
	}
	if b.LockDays > 0 {
		failOnError(t, s.Admin.SetObjectLockConfig(ctx, name, new(minio.Compliance), &b.LockDays, new(minio.Days)))
	}
	var statements []any
	allow := func(users []User, actions ...string) {
		statements = append(statements, map[string]any{
			"Effect": "Allow", "Principal": map[string]any{"AWS": users}, "Action": actions,
			"Resource": []string{"arn:aws:s3:::" + name, "arn:aws:s3:::" + name + "/*"},
		})
	}
	allow([]User{AppendOnly, HideOnly, NoListing, Pruner}, "s3:GetObject", "s3:PutObject", "s3:ListBucket", "s3:AbortMultipartUpload")
	allow([]User{HideOnly, NoListing, Pruner}, "s3:DeleteObject")
	allow([]User{NoListing, Pruner}, "s3:DeleteObjectVersion")
	allow([]User{Pruner}, "s3:ListBucketVersions", "s3:GetObjectRetention")
	policy, err := json.Marshal(map[string]any{"Version": "2012-10-17", "Statement": statements})
	failOnError(t, err)
	failOnError(t, s.Admin.SetBucketPolicy(ctx, name, string(policy)))
}

// Location returns the location of BUCKET or BUCKET/FOLDER with a user's credentials.
func (s *Server) Location(path string, u User) backup.Location {
	return backup.Location{Address: s.URL + "/" + path, Access: u.credentials(), Authority: s.Authority}
}

// Versions returns all versions and delete markers in a bucket whose keys have a prefix.
func (s *Server) Versions(t testing.TB, bucket, prefix string) (all []minio.ObjectInfo) {
	t.Helper()
	for o := range s.Admin.ListObjectsIter(t.Context(), bucket, minio.ListObjectsOptions{Prefix: prefix, Recursive: true, WithVersions: true}) {
		failOnError(t, o.Err)
		all = append(all, o)
	}
	return all
}

func (u User) credentials() backup.Credentials {
	return backup.Credentials{Key: string(u), Secret: string(u) + "-secret"}
}

func failOnError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("s3test: %v", err)
	}
}
