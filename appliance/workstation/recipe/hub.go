package recipe

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"gatehouse/store/textfile"
)

const (
	defaultEndpoint = "https://huggingface.co"
	// stallLimit is how long a hub may send nothing. A mirror fetches a file before it answers, which takes
	// minutes for a large model.
	stallLimit   = 5 * time.Minute
	maxRedirects = 10 // as net/http's default
)

var errStalled = errors.New("the hub stopped sending")

// HubFile names one file on a hub.
type HubFile struct {
	Repository string `json:"repository"`
	Name       string `json:"file"`
	// Revision is a branch, tag or commit. The default is "main".
	Revision string `json:"revision"`
}

func (f HubFile) String() string { return f.Repository + "/" + f.Name + "@" + f.revision() }

func (f HubFile) revision() string { return cmp.Or(f.Revision, "main") }

// Hub downloads files from a model hub that speaks the resolve protocol of Hugging Face. Only 'gatehouse models build'
// uses it: a node must never download a model.
type Hub struct {
	// Progress, if set, is called as bytes arrive. total is -1 if the hub does not state it.
	Progress func(done, total int64)

	endpoint *url.URL
	token    string
	http     *http.Client
	stall    time.Duration
}

// NewHub returns a client that is configured by the same variables as the hub's own tools: HF_ENDPOINT, HF_TOKEN,
// REQUESTS_CA_BUNDLE and CURL_CA_BUNDLE. Go itself reads the proxy variables, SSL_CERT_FILE and SSL_CERT_DIR.
func NewHub(getenv func(string) string) (*Hub, error) {
	endpoint, err := url.Parse(strings.TrimRight(cmp.Or(strings.TrimSpace(getenv("HF_ENDPOINT")), defaultEndpoint), "/"))
	if err != nil || endpoint.Host == "" || endpoint.Scheme != "https" && endpoint.Scheme != "http" {
		return nil, fmt.Errorf("HF_ENDPOINT is not a URL; set it to an address such as %s, or unset it", defaultEndpoint)
	}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, ForceAttemptHTTP2: true, DisableKeepAlives: true}
	if bundle := cmp.Or(getenv("REQUESTS_CA_BUNDLE"), getenv("CURL_CA_BUNDLE")); bundle != "" {
		roots, err := systemRootsWith(bundle)
		if err != nil {
			return nil, fmt.Errorf("REQUESTS_CA_BUNDLE or CURL_CA_BUNDLE: %w; correct the variable, or unset it", err)
		}
		transport.TLSClientConfig = &tls.Config{RootCAs: roots}
	}
	return &Hub{
		endpoint: endpoint, token: strings.TrimSpace(getenv("HF_TOKEN")), stall: stallLimit,
		http: &http.Client{Transport: transport, CheckRedirect: checkRedirect},
	}, nil
}

func systemRootsWith(bundle string) (*x509.CertPool, error) {
	pem, err := textfile.ReadFile(bundle)
	if err != nil {
		return nil, err
	}
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	if !roots.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%s holds no PEM certificate", bundle)
	}
	return roots, nil
}

// checkRedirect keeps the token from the content delivery network, to which a hub redirects large files.
func checkRedirect(r *http.Request, via []*http.Request) error {
	switch first := via[0].URL; {
	case len(via) >= maxRedirects:
		return errors.New("too many redirects")
	case first.Scheme == "https" && r.URL.Scheme != "https":
		return errors.New("redirected to an unencrypted address")
	case r.URL.Host != first.Host:
		r.Header.Del("Authorization")
	}
	return nil
}

// Download returns the contents of a file of at most limit bytes.
func (h *Hub) Download(ctx context.Context, f HubFile, limit int64) ([]byte, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stall := time.AfterFunc(h.stall, func() { cancel(errStalled) })
	defer stall.Stop()
	b, err := h.download(ctx, f, limit, func() { stall.Reset(h.stall) })
	if err != nil && ctx.Err() != nil {
		if err = context.Cause(ctx); errors.Is(err, errStalled) {
			err = fmt.Errorf("%w for %v; try again", err, h.stall)
		} else {
			err = ctx.Err()
		}
	}
	if err != nil {
		return nil, fmt.Errorf("%s from %s: %w", f, h.endpoint.Host, err)
	}
	return b, nil
}

func (h *Hub) download(ctx context.Context, f HubFile, limit int64, onData func()) ([]byte, error) {
	address := h.endpoint.String() + "/" + escapePath(f.Repository) + "/resolve/" + url.PathEscape(f.revision()) + "/" + escapePath(f.Name)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("User-Agent", "gatehouse")
	if h.token != "" {
		request.Header.Set("Authorization", "Bearer "+h.token)
	}
	response, err := h.http.Do(request)
	if err != nil {
		return nil, explainTransportError(err)
	}
	defer response.Body.Close()
	tooLarge := fmt.Errorf("the file is larger than the limit of %d MiB", limit>>20)
	switch {
	case response.StatusCode != http.StatusOK:
		return nil, h.explainStatus(response)
	case response.ContentLength > limit:
		return nil, tooLarge
	}
	body := bytes.NewBuffer(make([]byte, 0, max(0, response.ContentLength)))
	for chunk := make([]byte, 256<<10); ; {
		n, err := response.Body.Read(chunk)
		if int64(body.Len()+n) > limit {
			return nil, tooLarge
		}
		body.Write(chunk[:n])
		onData()
		if h.Progress != nil {
			h.Progress(int64(body.Len()), response.ContentLength)
		}
		if errors.Is(err, io.EOF) {
			return body.Bytes(), nil
		}
		if err != nil {
			return nil, fmt.Errorf("the download broke off after %d bytes: %w; try again", body.Len(), err)
		}
	}
}

func escapePath(path string) string {
	return strings.ReplaceAll(url.PathEscape(path), "%2F", "/")
}

func explainTransportError(err error) error {
	if withURL := (*url.Error)(nil); errors.As(err, &withURL) {
		err = withURL.Err // the URL of a redirect holds a signature
	}
	if certificate := (*tls.CertificateVerificationError)(nil); errors.As(err, &certificate) {
		return fmt.Errorf("%w; if a proxy inspects TLS, set SSL_CERT_FILE to its CA certificate", err)
	}
	return fmt.Errorf("the hub cannot be reached: %w; check the network, HTTPS_PROXY and HF_ENDPOINT, "+
		"or download the file elsewhere and name it with 'file:' in the recipe", err)
}

func (h *Hub) explainStatus(r *http.Response) error {
	remedy := "try again later"
	switch r.StatusCode {
	case http.StatusUnauthorized:
		remedy = "the repository is private, gated or misspelt; check its name, and set HF_TOKEN to an access token"
		if h.token != "" {
			remedy = "HF_TOKEN was not accepted, or the repository is misspelt; check both"
		}
	case http.StatusForbidden:
		remedy = "accept the repository's terms on the hub and set HF_TOKEN, or ask whether your proxy or mirror allows this repository"
	case http.StatusNotFound:
		remedy = "check the repository, the revision and the file's name"
	}
	return fmt.Errorf("the hub answered %d %s; %s", r.StatusCode, http.StatusText(r.StatusCode), remedy)
}
