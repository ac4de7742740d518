package forwarding

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"gatehouse/store/textfile"
)

// Kinds of sinks.
const (
	KindSyslog = "syslog"
	KindFile   = "file"
)

// syslogPort is registered for syslog over TLS (RFC 5425, 4.1).
const syslogPort = "6514"

// Target is where a sink's events go.
type Target struct {
	Name string // address without options; identifies the cursor
	Kind string

	fromNow bool
	path    string // path of the output file
	address string // host:port of the receiver
	server  string // name expected in the receiver's certificate
	ca      string
	cert    string
	key     string
	maxSize int // maximum message size in bytes; 0 means unlimited
}

// minMessageLimit is the message size that every receiver must accept (RFC 5425, 4.3.1). A summary is
// smaller.
const minMessageLimit = 2 << 10

// ParseSink parses the address of a sink:
//
//	syslog+tls://HOST[:PORT]?ca=FILE[&cert=FILE&key=FILE][&name=HOST][&max=BYTES]
//	file:///PATH
//
// The option ca holds the CA certificates that the receiver is verified against; cert and key are the client
// certificate; name is the name in the receiver's certificate, if it is not HOST; max is the longest message
// that the receiver accepts. Both forms accept from=now, with which a new sink skips earlier events.
func ParseSink(address string) (Target, error) {
	t, err := parseSink(address)
	if err != nil {
		return Target{}, fmt.Errorf("%w: %.300q: %w", ErrSink, address, err)
	}
	return t, nil
}

// ParseSinks reads the addresses of all sinks, and refuses one that appears twice.
func ParseSinks(addresses []string) ([]Target, error) {
	var all []Target
	for _, address := range addresses {
		t, err := ParseSink(address)
		if err != nil {
			return nil, err
		}
		all = append(all, t)
	}
	return all, checkDistinct(all)
}

// checkDistinct refuses two sinks with one name, which would share a cursor.
func checkDistinct(sinks []Target) error {
	for i, t := range sinks {
		if slices.ContainsFunc(sinks[:i], func(o Target) bool { return o.Name == t.Name }) {
			return fmt.Errorf("%w: %s appears twice", ErrSink, t.Name)
		}
	}
	return nil
}

// CheckFiles checks the local files that the sink needs. It neither connects nor writes.
func (t *Target) CheckFiles() error {
	if t.Kind == KindSyslog {
		_, err := t.tlsConfig()
		return err
	}
	path := t.path
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		path = filepath.Dir(path)
	}
	if err := unix.Access(path, unix.W_OK); err != nil {
		return &os.PathError{Op: "write to", Path: path, Err: err}
	}
	return nil
}

func parseSink(address string) (Target, error) {
	u, err := url.Parse(address)
	if err != nil {
		return Target{}, errors.New("the address is not a URL")
	}
	options, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		return Target{}, errors.New("the options cannot be read; write them like ?ca=FILE&from=now")
	}
	if u.User != nil || u.Fragment != "" || u.Opaque != "" {
		return Target{}, errors.New("the address must contain // and must not have a user or a fragment")
	}
	known := []string{"from"}
	var t Target
	switch u.Scheme {
	case "syslog+tls":
		known = append(known, "ca", "cert", "key", "name", "max")
		t, err = parseSyslogTarget(u, options)
	case "file":
		t, err = parseFileTarget(u)
	default:
		err = errors.New("the address must start with syslog+tls:// or file:///")
	}
	if err != nil {
		return Target{}, err
	}
	for option, values := range options {
		if !slices.Contains(known, option) {
			return Target{}, fmt.Errorf("unknown option %.40q; use %s", option, strings.Join(known, ", "))
		}
		if len(values) != 1 || values[0] == "" {
			return Target{}, fmt.Errorf("option %s needs one value", option)
		}
	}
	switch from := options.Get("from"); from {
	case "", "start":
	case "now":
		t.fromNow = true
	default:
		return Target{}, fmt.Errorf("option from must be start or now, not %.40q", from)
	}
	return t, nil
}

func parseSyslogTarget(u *url.URL, options url.Values) (Target, error) {
	host, port := strings.ToLower(u.Hostname()), u.Port()
	if port == "" {
		port = syslogPort
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return Target{}, fmt.Errorf("port %.10q is not a number up to 65535", port)
	}
	if host == "" || u.Path != "" && u.Path != "/" {
		return Target{}, errors.New("// must be followed by a host and a port, without a path")
	}
	t := Target{Kind: KindSyslog, address: net.JoinHostPort(host, port), server: host,
		ca: options.Get("ca"), cert: options.Get("cert"), key: options.Get("key")}
	t.Name = "syslog+tls://" + t.address
	if name := options.Get("name"); name != "" {
		t.server = name
	}
	if most := options.Get("max"); most != "" {
		n, err := strconv.ParseUint(most, 10, 31)
		if err != nil || n < minMessageLimit {
			return Target{}, fmt.Errorf("option max must be a number of bytes, %d or more, not %.40q", minMessageLimit, most)
		}
		t.maxSize = int(n)
	}
	if t.ca == "" {
		return Target{}, errors.New("missing option ca=FILE, the CA certificates for verifying the receiver")
	}
	if (t.cert == "") != (t.key == "") {
		return Target{}, errors.New("cert and key must be used together")
	}
	for _, file := range []string{t.ca, t.cert, t.key} {
		if file != "" && !filepath.IsAbs(file) {
			return Target{}, fmt.Errorf("%.200q must be an absolute path", file)
		}
	}
	// The name is stored on one line of the cursor file.
	if strings.ContainsFunc(t.Name, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return Target{}, errors.New("the host name is not ASCII")
	}
	return t, nil
}

func parseFileTarget(u *url.URL) (Target, error) {
	if u.Host != "" || u.Path == "" || strings.HasSuffix(u.Path, "/") {
		return Target{}, errors.New("a file must be written as file:///PATH")
	}
	path := filepath.Clean(u.Path)
	return Target{Kind: KindFile, path: path, Name: (&url.URL{Scheme: "file", Path: path}).String()}, nil
}

// tlsConfig reads the certificate files. It is called for every connection, so that a certificate can be
// replaced without a restart.
func (t *Target) tlsConfig() (*tls.Config, error) {
	pem, err := textfile.ReadFile(t.ca)
	if err != nil {
		return nil, err
	}
	c := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: t.server, RootCAs: x509.NewCertPool()}
	if !c.RootCAs.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%s holds no certificate in PEM", t.ca)
	}
	if t.cert != "" {
		pair, err := textfile.ReadPair(t.cert, t.key, tls.X509KeyPair)
		if err != nil {
			return nil, fmt.Errorf("%s and %s: %w", t.cert, t.key, err)
		}
		c.Certificates = []tls.Certificate{pair}
	}
	return c, nil
}
