package capture

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	ui "gatehouse/ui/capture"
)

const detectorPrefix = "detector-"

// detectorFile is the face detector as a static file.
type detectorFile struct {
	ui.Asset
	name string // empty if there is no detector
}

func newDetectorFile(model []byte) *detectorFile {
	if len(model) == 0 {
		return &detectorFile{}
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(model) // a bytes.Buffer does not fail
	_ = w.Close()
	sum := sha256.Sum256(model)
	return &detectorFile{ui.Asset{Type: "application/octet-stream", Bytes: model, Gzip: packed.Bytes()}, fmt.Sprintf("%s%x.onnx", detectorPrefix, sum[:6])}
}

func (h *Handler) detectorPath() string {
	if name := h.detector().name; name != "" {
		return h.root + "/assets/" + name
	}
	return ""
}

// sendAsset sends a static file. Its name contains its hash, so it can be cached indefinitely.
func (v *visit) sendAsset() error {
	a, found := v.pages.Asset(v.r.PathValue("name"))
	if !found && strings.HasPrefix(v.r.PathValue("name"), detectorPrefix) {
		a, found = v.detector().Asset, v.r.PathValue("name") == v.detector().name
	}
	if !found {
		return errNoRoute
	}
	v.sendImmutable(a)
	return nil
}

func (v *visit) sendImmutable(a ui.Asset) {
	h, content := v.w.Header(), a.Bytes
	h.Set("Cache-Control", "public, max-age=31536000, immutable") // RFC 8246
	h.Set("Vary", "Accept-Encoding")
	h.Del("Set-Cookie")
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
