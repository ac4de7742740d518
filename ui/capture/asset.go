package capture

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

const (
	cssType    = "text/css; charset=utf-8"
	scriptType = "text/javascript; charset=utf-8"
)

// Asset is a static file. Its name changes with its content, so browsers can cache it for ever.
type Asset struct {
	Name  string
	Type  string
	Bytes []byte // must not be modified
	Gzip  []byte // the same, compressed; nil if that gains nothing
}

// Asset looks up a static file by the part of its URL that follows "assets/".
func (p *Pages) Asset(name string) (Asset, bool) {
	if a, found := p.assets[name]; found {
		return a, true
	}
	return brandSheet(name)
}

// EmbedScript returns the script with which a bank's page opens the capture page in a frame.
func (p *Pages) EmbedScript() Asset { return p.assets[p.names["embed.js"]] }

// Assets returns the embedded static files.
func (p *Pages) Assets() []Asset { return slices.Collect(maps.Values(p.assets)) }

// loadAssets returns the style sheet and the scripts by their served name, and that name for each file.
func loadAssets() (assets map[string]Asset, names map[string]string, err error) {
	entries, err := files.ReadDir(".")
	if err != nil {
		return nil, nil, err
	}
	assets, names = map[string]Asset{}, map[string]string{}
	for _, e := range entries {
		if e.IsDir() {
			continue
		}
		b, err := files.ReadFile(e.Name())
		if err != nil {
			return nil, nil, err
		}
		var packed bytes.Buffer
		z := gzip.NewWriter(&packed)
		z.Write(b) // a bytes.Buffer cannot fail
		z.Close()
		ext, sum := path.Ext(e.Name()), sha256.Sum256(b)
		name := fmt.Sprintf("%s-%x%s", strings.TrimSuffix(e.Name(), ext), sum[:8], ext)
		assets[name] = Asset{Name: name, Type: map[string]string{".css": cssType, ".js": scriptType}[ext], Bytes: b, Gzip: packed.Bytes()}
		names[e.Name()] = name
	}
	return assets, names, nil
}
