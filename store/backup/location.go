package backup

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strings"

	"gatehouse/store/textfile"
)

// Location is the address of a target: the absolute path of a folder, or a folder in an S3-compatible store:
//
//	https://HOST[:PORT]/BUCKET[/FOLDER][?region=REGION][&proxy=http://HOST:PORT]
//
// A store needs credentials. Authority optionally holds the bank's own CA certificate, in PEM.
type Location struct {
	Address   string
	Access    Credentials
	Authority string
	// AllowTLS12 accepts a store that does not speak TLS 1.3.
	AllowTLS12 bool
}

// Credentials holds the access key and secret for an object store.
type Credentials struct {
	Key    string `json:"key"`
	Secret string `json:"secret"`
}

// ErrLocation is returned for an invalid location.
var ErrLocation = errors.New("invalid location")

// IsRemote reports whether l is in an object store.
func (l Location) IsRemote() bool { return strings.Contains(l.Address, "://") }

// Check validates the form of a store's address without credentials or a connection. It accepts any folder,
// because only Open can check a folder. Error: ErrLocation.
func (l Location) Check() error {
	if !l.IsRemote() {
		return nil
	}
	_, err := l.parse()
	return err
}

func (l Location) parse() (*url.URL, error) {
	const form = "the address of a store looks like https://s3.bank.example:9000/BUCKET/FOLDER"
	u, err := url.Parse(l.Address)
	if err != nil {
		return nil, fmt.Errorf("%w: malformed address: %s", ErrLocation, form) // err may quote a password
	}
	options, err := url.ParseQuery(u.RawQuery)
	if _, ok := options["proxy"]; ok && parseProxy(options.Get("proxy")) == nil { // the address may quote a password
		return nil, fmt.Errorf("%w: a store's proxy looks like ?proxy=http://proxy.bank.example:3128, without a password", ErrLocation)
	}
	known := err == nil
	for name, values := range options {
		known = known && (name == "region" || name == "proxy") && len(values) == 1
	}
	if u.Scheme != "https" || u.Host == "" || u.User != nil || strings.Trim(u.Path, "/") == "" || u.Fragment != "" || !known {
		return nil, fmt.Errorf("%w: %s, not %q", ErrLocation, form, u.Redacted())
	}
	if a, err := netip.ParseAddr(u.Hostname()); err == nil && options.Has("proxy") && isLinkLocal(a) { // the dialer sees only the proxy
		return nil, fmt.Errorf("%w: %s is not allowed as a store address", ErrLocation, a)
	}
	return u, nil
}

// parseProxy returns nil unless text has the form http://HOST:PORT.
func parseProxy(text string) *url.URL {
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || u.Port() == "" || strings.TrimSuffix(text, "/") != "http://"+u.Host {
		return nil
	}
	return u
}

// Open opens the target. writer must be unique among concurrent writers. Errors: ErrLocation, ErrNoArchive.
func (l Location) Open(writer string) (Target, error) {
	if !l.IsRemote() {
		return OpenDir(l.Address, writer)
	}
	u, err := l.parse()
	if err != nil {
		return nil, err
	}
	if l.Access.Key == "" || l.Access.Secret == "" {
		return nil, fmt.Errorf("%w: a store needs credentials (an access key and a secret)", ErrLocation)
	}
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	if len(l.Authority) > 0 && !roots.AppendCertsFromPEM([]byte(l.Authority)) {
		return nil, fmt.Errorf("%w: the CA certificate is not in PEM format", ErrLocation)
	}
	bucket, folder, _ := strings.Cut(strings.Trim(u.Path, "/"), "/")
	return openBucket(u.Host, u.Query().Get("region"), bucket, folder, parseProxy(u.Query().Get("proxy")), l.Access, tlsConfig(roots, l.AllowTLS12))
}

// ParseCredentials finds a store's credentials in a text with one line per store:
//
//	ADDRESS KEY SECRET
//
// It uses the line whose ADDRESS is the longest prefix of address.
func ParseCredentials(text, address string) (a Credentials, err error) {
	if err := (Location{Address: address}).Check(); err != nil {
		return Credentials{}, err
	}
	text = string(textfile.DecodeSecret([]byte(text)))
	if strings.Contains(text, "\x00") {
		return Credentials{}, fmt.Errorf("%w: the credentials are neither UTF-8 nor UTF-16: save them as UTF-8", ErrLocation)
	}
	longest := -1
	n := 0
	for line := range strings.Lines(text) {
		n++
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		if len(words) != 3 {
			return Credentials{}, fmt.Errorf("%w: line %d does not have the form ADDRESS KEY SECRET", ErrLocation, n)
		}
		if strings.HasPrefix(address, words[0]) && len(words[0]) > longest {
			longest, a = len(words[0]), Credentials{words[1], words[2]}
		}
	}
	if longest < 0 {
		return Credentials{}, fmt.Errorf("%w: the credentials have no line for %s", ErrLocation, address)
	}
	return a, nil
}
