package assets

import (
	"encoding/json"
	"fmt"
	"net/url"
	"runtime/debug"
	"slices"
	"strings"
)

// bom is a CycloneDX 1.6 bill of materials (ECMA-424). It has no timestamp or serial number, so that it is
// reproducible.
type bom struct {
	Format     string      `json:"bomFormat"`
	Spec       string      `json:"specVersion"`
	Version    int         `json:"version"`
	Metadata   metadata    `json:"metadata"`
	Components []component `json:"components"`
}

type metadata struct {
	Component component `json:"component"`
}

type component struct {
	Type     string    `json:"type"`
	Name     string    `json:"name"`
	Version  string    `json:"version"`
	PURL     string    `json:"purl,omitempty"`
	Hashes   []digest  `json:"hashes,omitempty"`
	Licences []licence `json:"licenses,omitempty"`
	Origin   string    `json:"description,omitempty"`
}

type digest struct {
	Algorithm string `json:"alg"`
	Content   string `json:"content"`
}

type licence struct {
	License named `json:"license"`
}

type named struct {
	Name string `json:"name"`
}

// lockFile is the part of assets.lock that is read here.
type lockFile struct {
	Artefacts, Tools, Image []struct {
		Kind, Package, Version, SHA256, Licence, Upstream string
	}
}

// SBOM lists the components of a build in CycloneDX format: its Go modules and the pinned third-party files. A
// release ships the list, and a node puts it into the evidence for an audit.
func SBOM(info *debug.BuildInfo, version string) ([]byte, error) {
	lock, err := read("assets.lock")
	if err != nil {
		return nil, err
	}
	var pinned lockFile
	if err := json.Unmarshal(lock, &pinned); err != nil {
		return nil, fmt.Errorf("assets.lock: %w", err)
	}
	list := listModules(info, "gatehouse", version)
	for _, a := range slices.Concat(pinned.Artefacts, pinned.Tools, pinned.Image) {
		list.Components = append(list.Components, component{
			Type:     "library",
			Name:     a.Package,
			Version:  a.Version,
			PURL:     purl(a.Kind, a.Package, a.Version),
			Hashes:   []digest{{"SHA-256", a.SHA256}},
			Licences: licensed(a.Licence),
			Origin:   a.Upstream,
		})
	}
	return list.marshal()
}

// ModulesSBOM is SBOM for a program that has nothing but Go modules.
func ModulesSBOM(info *debug.BuildInfo, name, version string) ([]byte, error) {
	return listModules(info, name, version).marshal()
}

func listModules(info *debug.BuildInfo, name, version string) bom {
	list := bom{
		Format:   "CycloneDX",
		Spec:     "1.6",
		Version:  1,
		Metadata: metadata{component{Type: "application", Name: name, Version: version, Licences: licensed("Apache-2.0")}},
	}
	goVersion := strings.TrimPrefix(info.GoVersion, "go")
	list.Components = append(list.Components,
		component{Type: "library", Name: "std", Version: goVersion, PURL: "pkg:golang/std@" + goVersion, Licences: licensed("BSD-3-Clause")})
	for _, m := range info.Deps {
		if m.Replace != nil {
			m = m.Replace
		}
		if strings.HasPrefix(m.Path, "./") { // a folder of this repository
			continue
		}
		list.Components = append(list.Components, component{Type: "library", Name: m.Path, Version: m.Version, PURL: "pkg:golang/" + m.Path + "@" + m.Version})
	}
	return list
}

func (list bom) marshal() ([]byte, error) {
	b, err := json.MarshalIndent(list, "", "  ")
	return append(b, '\n'), err
}

func licensed(name string) []licence { return []licence{{named{name}}} }

// purl returns the package URL for a package of the given assets.lock kind.
func purl(kind, name, version string) string {
	version = url.QueryEscape(version)
	switch kind {
	case "pip":
		return "pkg:pypi/" + strings.ReplaceAll(strings.ToLower(name), "_", "-") + "@" + version
	case "deb":
		return "pkg:deb/debian/" + name + "@" + version + "?arch=amd64"
	}
	return "pkg:" + kind + "/" + name + "@" + version
}
