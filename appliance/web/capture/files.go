package capture

import (
	_ "embed"
	"net/http"
	"strconv"
	"strings"

	ui "gatehouse/ui/capture"
)

// sendAsset sends a static file. Its name contains its hash, so it can be cached indefinitely.
func (v *visit) sendAsset() error {
	name := v.r.PathValue("name")
	switch {
	case strings.HasPrefix(name, "detector-"):
		return v.sendModel(v.detector())
	case strings.HasPrefix(name, "mesh-"):
		return v.sendModel(v.mesh())
	}
	a, found := v.pages.Asset(name)
	if !found {
		return errNoRoute
	}
	v.sendImmutable(a)
	return nil
}

// sendEmbedScript sends the script that the bank's own pages load. Its address is fixed, so it is cached only briefly.
func (v *visit) sendEmbedScript() error {
	a := v.pages.EmbedScript()
	v.w.Header().Set("Cache-Control", "public, max-age=3600")
	v.w.Header().Set("Cross-Origin-Resource-Policy", "cross-origin")
	v.chosen = ""
	v.send(http.StatusOK, a.Type, a.Bytes)
	return nil
}

//go:embed openapi.yaml
var description []byte

func (v *visit) sendDescription() error {
	v.send(http.StatusOK, "application/yaml", description)
	return nil
}

func (v *visit) sendImmutable(a ui.Asset) {
	h, content := v.w.Header(), a.Bytes
	h.Set("Cache-Control", "public, max-age=31536000, immutable") // RFC 8246
	h.Set("Vary", "Accept-Encoding")
	v.chosen = "" // a shared cache must not keep a cookie
	if len(a.Gzip) > 0 && acceptsGzip(v.r.Header.Get("Accept-Encoding")) {
		h.Set("Content-Encoding", "gzip")
		content = a.Gzip
	}
	v.send(http.StatusOK, a.Type, content)
}

func acceptsGzip(header string) bool {
	for item := range strings.SplitSeq(strings.ToLower(strings.ReplaceAll(header, " ", "")), ",") {
		if name, weight, weighted := strings.Cut(item, ";q="); name == "gzip" {
			q, err := strconv.ParseFloat(weight, 64)
			return !weighted || err == nil && q > 0
		}
	}
	return false
}

func (v *visit) sendLinkLogo() error {
	invitation, err := v.peek(v.visitOfLink(v.cookie(deviceCookie)))
	if err != nil {
		return err
	}
	return v.sendLogo(invitation.Tenant)
}

func (v *visit) sendSessionLogo() error { return v.sendLogo(v.caller.Tenant) }

func (v *visit) sendLogo(tenant string) error {
	b, err := v.Tickets.Branding(tenant, "")
	if err != nil {
		return err
	}
	if len(b.Logo) == 0 {
		return errNoRoute
	}
	v.w.Header().Set("Cache-Control", "private, max-age=600") // about one capture
	v.send(http.StatusOK, "image/png", b.Logo)
	return nil
}

// sendReadiness tells a reverse proxy whether this node can serve a whole capture. It names no reason, because
// the internet may ask too.
func (v *visit) sendReadiness() error {
	if hasModels, _ := v.Sources.Models.Ready(); !hasModels || v.Sources.Disk.Full() || v.Sources.Node.Read(v.r.Context()) != nil {
		return errUnavailable
	}
	v.send(http.StatusOK, "text/plain; charset=utf-8", []byte("ok\n"))
	return nil
}
