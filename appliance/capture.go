package appliance

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"time"

	"gatehouse/appliance/web/capture"
	"gatehouse/appliance/web/https"
	"gatehouse/appliance/web/rest"
	"gatehouse/engine/pack"
)

// CaptureConfig holds the settings of the capture page.
type CaptureConfig struct {
	Listen string // empty: the API's listener serves the page
	URL    string // at which customers reach the page; empty: the listener's address
	// Certificate and Key are the TLS files of Listen. If empty, it serves the API's certificate.
	Certificate, Key string
	// Proxies are the reverse proxies whose X-Forwarded-For is trusted.
	Proxies []netip.Prefix
}

// captureFront holds the parts that serve customers.
type captureFront struct {
	server  *https.Server // nil if the page shares the API's listener
	cert    *https.Certificate
	base    *url.URL
	handler *capture.Handler
}

func (c *CaptureConfig) validate() (all settingErrors) {
	if c.URL != "" {
		_, err := capture.ParseBase(c.URL)
		all.add("capture-url", err)
	}
	switch {
	case c.Certificate == "" && c.Key == "":
	case c.Key == "":
		all.add("capture-certificate", errors.New("--capture-certificate needs --capture-key"))
	case c.Certificate == "":
		all.add("capture-key", errors.New("--capture-key needs --capture-certificate"))
	case c.Listen == "":
		all.add("capture-certificate", errors.New("--capture-certificate needs --capture, because the API's listener serves the API's certificate"))
	default:
		_, err := https.NewCertificate(nil, c.Key, c.Certificate).Get(nil)
		setting := "capture-certificate"
		if missing := (*fs.PathError)(nil); errors.As(err, &missing) && missing.Path == c.Key {
			setting = "capture-key"
		}
		all.add(setting, err)
	}
	return all
}

func (c *CaptureConfig) warnings(now time.Time) (all settingErrors) {
	if c.Certificate != "" {
		if end := https.NewCertificate(nil, c.Key, c.Certificate).Expiry(); !end.IsZero() && end.Before(now) {
			all.add("capture-certificate", fmt.Errorf("%s expired on %s: phones will reject it", c.Certificate, end.Format(time.DateOnly)))
		}
	}
	if len(c.Proxies) > 0 && c.URL == "" {
		all.add("capture-proxy", errors.New("capture links will lead past the reverse proxy: set --capture-url to its public address"))
	}
	return all
}

// listenForCaptures binds the page's listener, if it has one, and creates its handler.
func (n *Node) listenForCaptures() (err error) {
	front := &n.capture
	front.cert = n.cert
	if n.Capture.Certificate != "" {
		front.cert = https.NewCertificate(n.Log, n.Capture.Key, n.Capture.Certificate) // validate has read it
	}
	if n.Capture.Listen != "" {
		if front.server, err = https.Listen(n.Capture.Listen); err != nil {
			return err
		}
		front.server.ExemptProxies(n.Capture.Proxies)
	}
	if n.Capture.URL == "" {
		front.base = &url.URL{Scheme: "https", Host: n.captureHost()}
	} else if front.base, err = capture.ParseBase(n.Capture.URL); err != nil {
		return err
	}
	front.handler, err = capture.New(capture.Config{Base: front.base, Proxies: n.Capture.Proxies, Detector: n.browserModel(pack.FaceDetect),
		Mesh: n.browserModel(pack.FaceMesh), ToProblem: rest.ToProblem, Fatal: n.fail, Metrics: n.metrics, Log: n.Log, Now: n.Now})
	return err
}

// browserModel returns a model that guides customers, or nil. It is a built-in one, because the page's
// script cannot run every model.
func (n *Node) browserModel(task pack.Task) []byte {
	for _, p := range n.Builtin {
		if m, err := p.FindOne(task); err == nil {
			return p.Bytes(m)
		}
	}
	return nil
}

// linkBase returns what capture links start with, or "" if that is the address at which the API was called.
func (n *Node) linkBase() string {
	if n.Capture.Listen == "" && n.Capture.URL == "" {
		return ""
	}
	return n.CaptureURL()
}

// captureHost returns the HOST:PORT of links if no URL is configured. It prefers a name that the certificate covers.
func (n *Node) captureHost() string {
	server := cmp.Or(n.capture.server, n.api)
	hosts := []string{hostOf(cmp.Or(n.Capture.Listen, n.Listen))}
	if server.ListensOnAll() {
		hosts = nil
	}
	served, err := n.capture.cert.Get(nil)
	if err == nil && !server.Addr().IP.IsLoopback() {
		own, _ := os.Hostname() // if that fails, the name is skipped
		hosts = slices.Concat(n.Names, hosts, []string{hostOf(n.Peer), own}, served.Leaf.DNSNames)
		hosts = slices.DeleteFunc(hosts, func(h string) bool { return h == "" || h[0] == '*' || served.Leaf.VerifyHostname(h) != nil })
	}
	if len(hosts) == 0 {
		return server.Address()
	}
	return net.JoinHostPort(hosts[0], fmt.Sprint(server.Addr().Port))
}

// prepareCaptures gives the page to its own listener, or adds it to api. It returns the handler of the API's listener.
func (n *Node) prepareCaptures(api http.Handler) http.Handler {
	if n.capture.server == nil {
		return n.capture.handler.Beside(api)
	}
	n.capture.server.Prepare(n.capture.handler, n.capture.cert.TLSConfig(false), n.Log)
	return api
}

// captureEndpoint returns the base of the links and the certificate chain that customers are served.
func (n *Node) captureEndpoint() (base string, chain [][]byte, err error) {
	served, err := n.capture.cert.Get(nil)
	if err != nil {
		return "", nil, err
	}
	return n.CaptureURL(), served.Certificate, nil
}

// CaptureURL returns the URL below which "/capture" is served to customers.
func (n *Node) CaptureURL() string { return n.capture.base.String() }

// CaptureAddress returns the capture page's address for clients on this server.
func (n *Node) CaptureAddress() string { return cmp.Or(n.capture.server, n.api).Address() }
