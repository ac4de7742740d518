package backup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
	"golang.org/x/sys/unix"
)

const (
	// uploadPartSize is the amount buffered in memory. Larger objects use a multipart upload, which Amazon S3
	// limits to 10,000 parts: 156 GiB.
	uploadPartSize = 16 << 20
	// storeTimeout is how long a store may stall. One part takes about a hundredth of it at 1 Gbit/s.
	storeTimeout = time.Minute
	// storeTries is the number of attempts per request, at most a second apart. The archiver retries later.
	storeTries = 3
	// conflictCode is the 409 of a conditional upload that met another request for its name. Neither may have been stored.
	conflictCode = "ConditionalRequestConflict"
	// conflictPause lets that other request end. Amazon S3 answers a small one within this time.
	conflictPause = 200 * time.Millisecond
	// maxUnsent limits what waits in the kernel, which would take megabytes and then look stalled while a slow link
	// carries them. This much passes within storeTimeout at 20 kbit/s.
	maxUnsent = 128 << 10
	// defaultRegion is what stores without regions expect in a signature.
	defaultRegion = "us-east-1"
)

// Bucket is a Target in a folder of an S3-compatible store. It uses path-style addressing, follows no
// redirects, and connects only to the store, or to the proxy that its address names.
type Bucket struct {
	store  minio.Core
	bucket string
	folder string // ends with '/', or is empty
	tls12  bool
	page   int // entries per request in a listing of versions

	sawVersion      atomic.Bool // the store has shown that the bucket keeps versions
	askedVersioning atomic.Bool // the versioning configuration has been requested
	plainDeletes    atomic.Bool // deleting by version ID failed where a plain DELETE worked
	plainPuts       atomic.Bool // the store has refused If-None-Match
}

// tlsConfig requires TLS 1.3, or allows TLS 1.2 with forward secrecy and authenticated encryption.
func tlsConfig(roots *x509.CertPool, allowTLS12 bool) *tls.Config {
	if !allowTLS12 {
		return &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: roots}
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots, CipherSuites: []uint16{
		tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
		tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
		tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
	}}
}

func openBucket(host, region, bucket, folder string, proxy *url.URL, a Credentials, config *tls.Config) (*Bucket, error) {
	dial := &net.Dialer{Timeout: 10 * time.Second, Control: prepareSocket}
	// Amazon's hosts name their region. The client derives the host from the region, so the two must agree.
	region = cmp.Or(region, s3utils.GetRegionFromURL(url.URL{Host: host}), defaultRegion)
	c, err := minio.New(host, &minio.Options{
		Creds: credentials.NewStaticV4(a.Key, a.Secret, ""), Secure: true, Region: region,
		BucketLookup: minio.BucketLookupPath, MaxRetries: storeTries,
		Transport: &http.Transport{
			DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
				c, err := dial.DialContext(ctx, network, address)
				if err != nil {
					return nil, err
				}
				return idleTimeoutConn{c}, nil
			},
			Proxy: http.ProxyURL(proxy), OnProxyConnectResponse: checkTunnel,
			TLSClientConfig: config, ResponseHeaderTimeout: storeTimeout, IdleConnTimeout: storeTimeout / 2, DisableCompression: true,
		},
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrLocation, err)
	}
	c.SetS3EnableDualstack(strings.Contains(host, ".dualstack.")) // the firewall admits the host that was named
	if folder = strings.Trim(folder, "/"); folder != "" {
		folder += "/"
	}
	return &Bucket{store: minio.Core{Client: c}, bucket: bucket, folder: folder, page: listPage, tls12: config.MinVersion == tls.VersionTLS12}, nil
}

// prepareSocket checks the address, and makes writes wait for the link, so that they show an upload's progress.
func prepareSocket(network, address string, socket syscall.RawConn) error {
	if err := rejectLinkLocal(network, address, socket); err != nil {
		return err
	}

	return socket.Control(func(fd uintptr) {
		// Some sandboxes lack the option, and only a slow link needs it.
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxUnsent)
	})
}

// rejectLinkLocal rejects link-local addresses. No store is there, but a cloud's metadata service with its
// credentials is.
func rejectLinkLocal(_, address string, _ syscall.RawConn) error {
	if a, err := netip.ParseAddrPort(address); err != nil || isLinkLocal(a.Addr()) {
		return fmt.Errorf("%s is not allowed as a store address", address)
	}
	return nil
}

func isLinkLocal(a netip.Addr) bool { return a.Unmap().IsLinkLocalUnicast() }

// checkTunnel names the proxy in its refusal, which would otherwise look like the store's.
func checkTunnel(_ context.Context, proxy *url.URL, connect *http.Request, answer *http.Response) error {
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("the proxy %s answered with status %d: let this server connect to %s there, without a password",
			proxy.Host, answer.StatusCode, connect.Host)
	}
	return nil
}

// idleTimeoutConn is a net.Conn that fails when no data is transferred for storeTimeout.
type idleTimeoutConn struct{ net.Conn }

func (b idleTimeoutConn) Read(p []byte) (int, error) {
	if err := b.SetReadDeadline(time.Now().Add(storeTimeout)); err != nil {
		return 0, err
	}
	return b.Conn.Read(p)
}

// Write also extends the deadline for reading, because net/http waits for the answer while it sends the request.
func (b idleTimeoutConn) Write(p []byte) (int, error) {
	if err := b.SetDeadline(time.Now().Add(storeTimeout)); err != nil {
		return 0, err
	}
	return b.Conn.Write(p)
}

// Clean does nothing, because uploads are atomic.
func (b *Bucket) Clean() error { return nil }

// Put implements Target. If the store does not support If-None-Match, only the look-up before the upload protects an
// existing object, so two writers that start at the same moment can both succeed.
func (b *Bucket) Put(ctx context.Context, name string, r io.Reader) error {
	if err := b.checkAbsent(ctx, name); err != nil {
		return err
	}
	var first bytes.Buffer
	if _, err := io.CopyN(&first, r, uploadPartSize); err == io.EOF {
		r = nil
	} else if err != nil {
		return err
	}
	if !b.plainPuts.Load() {
		start := bytes.NewReader(first.Bytes())
		err := b.uploadIfAbsent(ctx, name, start, r)
		if minio.ToErrorResponse(err).StatusCode != http.StatusNotImplemented {
			return b.translateError(err)
		}
		b.plainPuts.Store(true)
		if r != nil && start.Len() == 0 { // r cannot be read again, but the caller's next attempt will work
			return b.translateError(err)
		}
	}
	if err := b.checkAbsent(ctx, name); err != nil { // again, because reading the content may have taken long
		return err
	}
	return b.translateError(b.upload(ctx, name, bytes.NewReader(first.Bytes()), r, false))
}

func (b *Bucket) checkAbsent(ctx context.Context, name string) error {
	if _, err := b.stat(ctx, name, ""); err == nil {
		return fmt.Errorf("%s: %w", name, fs.ErrExist)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// uploadIfAbsent repeats a conditional upload after a conflict, to learn whether the name is taken. An upload in
// parts is left to the caller's next attempt, because rest cannot be read again.
func (b *Bucket) uploadIfAbsent(ctx context.Context, name string, start *bytes.Reader, rest io.Reader) error {
	for try := 1; ; try++ {
		err := b.upload(ctx, name, start, rest, true)
		if minio.ToErrorResponse(err).Code != conflictCode || rest != nil || try == storeTries {
			return err
		}

		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(conflictPause):
		}
		if _, err := start.Seek(0, io.SeekStart); err != nil {
			return err
		}
	}
}

// upload stores start, followed by rest unless that is nil. It returns the store's own error.
func (b *Bucket) upload(ctx context.Context, name string, start *bytes.Reader, rest io.Reader, ifAbsent bool) error {
	o := minio.PutObjectOptions{PartSize: uploadPartSize, SendContentMd5: true} // a bucket with retention requires Content-MD5
	if ifAbsent {
		o.SetMatchETagExcept("*")
	}
	content, size := io.Reader(start), start.Size()
	if rest != nil {
		content, size = io.MultiReader(start, &contextReader{ctx, rest}), -1
	}
	put, err := b.store.Client.PutObject(ctx, b.bucket, b.folder+name, content, size, o)
	b.recordVersionID(put.VersionID)
	return err
}

// Replace overwrites a small object.
func (b *Bucket) Replace(ctx context.Context, name string, content []byte) error {
	o := minio.PutObjectOptions{SendContentMd5: true}
	put, err := b.store.Client.PutObject(ctx, b.bucket, b.folder+name, bytes.NewReader(content), int64(len(content)), o)
	b.recordVersionID(put.VersionID)
	return b.translateError(err)
}

func (b *Bucket) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	r, info, _, err := b.store.GetObject(ctx, b.bucket, b.folder+name, minio.GetObjectOptions{})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, b.translateError(err))
	}
	b.recordVersionID(info.VersionID)
	return &objectReader{b, r}, nil
}

// objectReader marks read errors as store errors, to distinguish them from a damaged piece.
type objectReader struct {
	from *Bucket
	io.ReadCloser
}

func (o *objectReader) Read(p []byte) (int, error) {
	n, err := o.ReadCloser.Read(p)
	if err != nil && err != io.EOF {
		err = o.from.translateError(err)
	}
	return n, err
}

func (b *Bucket) List(ctx context.Context, folder string) (all []Entry, err error) {
	prefix := b.folder
	if folder != "" {
		prefix += folder + "/"
	}
	for o := range b.store.ListObjectsIter(ctx, b.bucket, minio.ListObjectsOptions{Prefix: prefix}) {
		if o.Err != nil {
			return nil, b.translateError(o.Err)
		}
		if name := strings.TrimPrefix(o.Key, prefix); name != "" {
			all = append(all, Entry{path.Base(name), strings.HasSuffix(name, "/"), o.Size, o.LastModified})
		}
	}
	slices.SortFunc(all, func(x, y Entry) int { return cmp.Compare(x.Name, y.Name) })
	return all, ctx.Err()
}

// stat describes one version of an object, or the current one if id is empty. If that is a
// delete marker, it returns fs.ErrNotExist together with the marker's ID.
func (b *Bucket) stat(ctx context.Context, name, id string) (minio.ObjectInfo, error) {
	info, err := b.store.StatObject(ctx, b.bucket, b.folder+name, minio.StatObjectOptions{VersionID: id})
	b.recordVersionID(info.VersionID)
	return info, b.translateError(err)
}

// ErrStore means that a request to the store failed. It implies nothing about the pieces stored there.
var ErrStore = errors.New("the object store cannot be used")

// translateError converts a store error into one that names the cause and the remedy.
func (b *Bucket) translateError(err error) error {
	if err == nil || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	r := minio.ToErrorResponse(err)
	next := ""
	switch r.Code {
	case minio.NoSuchKey:
		return fs.ErrNotExist
	case minio.PreconditionFailed:
		return fs.ErrExist
	case conflictCode:
		next = "the object store refused an upload because of another request for the same object: try again"
	case minio.AccessDenied, minio.AllAccessDisabled:
		return fmt.Errorf("%w: the credentials do not allow this request, or the bucket %s does not exist: %w", ErrStore, b.bucket, fs.ErrPermission)
	case minio.NoSuchBucket:
		next = "there is no bucket " + b.bucket + ": create it"
	case minio.InvalidAccessKeyID, minio.SignatureDoesNotMatch:
		next = "the object store does not accept the credentials"
	case minio.RequestTimeTooSkewed:
		next = "the clocks of the object store and this server differ too much: check the time synchronisation of both"
	case minio.AuthorizationHeaderMalformed, minio.InvalidRegion:
		next = fmt.Sprintf("the bucket is in another region (%s): add ?region=REGION to its address", r.Region)
	}
	var unknown x509.UnknownAuthorityError
	switch {
	case errors.As(err, &unknown):
		next = "the object store's certificate is signed by an unknown authority: pass the bank's CA certificate with --store-ca"
	case isTLSMismatch(err) && b.tls12:
		next = "the object store offers neither TLS 1.3 nor TLS 1.2 with ECDHE and AES-GCM or ChaCha20-Poly1305: enable one of them on the store"
	case isTLSMismatch(err):
		next = "the object store does not accept TLS 1.3: enable that on the store, or allow TLS 1.2 with --store-tls12"
	case r.StatusCode >= 300 && r.StatusCode < 400:
		next = "the object store redirects clients elsewhere: use that address"
	}
	if next == "" {
		return fmt.Errorf("%w: %w", ErrStore, err)
	}
	return fmt.Errorf("%w: %s", ErrStore, next)
}

// isTLSMismatch reports whether a handshake found no common protocol version or cipher suite. Package tls has
// no error values for these cases.
func isTLSMismatch(err error) bool {
	text := err.Error()
	return strings.Contains(text, "tls: ") && (strings.Contains(text, "protocol version") || strings.Contains(text, "handshake failure"))
}
