package main

import (
	"debug/buildinfo"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gatehouse/cmd/internal/assets"
	"gatehouse/installer/bundle"
)

const (
	sbomName = "sbom.cdx.json"
	// oldestMinor is the minor version of the oldest glibc on banks' servers: 2.28 in RHEL 8. SLES 15 has
	// 2.31.
	oldestMinor = 28
)

// buildInfo is what the program reports about its build.
type buildInfo struct {
	Version string            `json:"version"`
	Libc    string            `json:"libc_min"` // the oldest glibc that it runs on
	Files   map[string]string `json:"libc_files"`
	Keys    []string          `json:"release_keys"`
}

// pack bundles the program, its list of components and other files beside the program. It returns the bundle's name.
func pack(program string, p *buildInfo, files []string) (string, error) {
	if len(p.Keys) == 0 {
		fmt.Println("This program trusts no release keys: whoever runs it cannot upgrade it. KEYS= names the file that has them.")
	}
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		return "", err
	}
	sbom, err := assets.SBOM(info, p.Version)
	if err != nil {
		return "", err
	}
	list := filepath.Join(filepath.Dir(program), sbomName)
	if err := os.WriteFile(list, sbom, 0o644); err != nil {
		return "", err
	}
	name := filepath.Join(filepath.Dir(program), "gatehouse-"+p.Version+".bundle")
	if err := replace(name, func(to *os.File) error { return writeBundle(to, p.Version, append(files, program, list)) }); err != nil {
		return "", err
	}
	fmt.Printf("%s: unsigned; each holder of a release key runs 'go run ./cmd/release sign KEY %s'\n", name, name)
	return name, nil
}

// writeBundle writes an unsigned bundle of files, sorted by their names.
func writeBundle(to *os.File, version string, files []string) error {
	var sources []bundle.Source
	for _, path := range files {
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		defer f.Close()
		st, err := f.Stat()
		if err != nil {
			return err
		}
		sources = append(sources, bundle.Source{Name: filepath.Base(path), Bytes: st.Size(), From: f})
	}
	slices.SortFunc(sources, func(a, b bundle.Source) int { return strings.Compare(a.Name, b.Name) })
	return bundle.Write(to, version, sources)
}

// inspect reads the program's build information, and refuses a program that old servers could not run.
func inspect(program string) (*buildInfo, error) {
	path, err := filepath.Abs(program)
	if err != nil {
		return nil, err
	}
	out, err := output(path, "version", "--json")
	if err != nil {
		return nil, err
	}
	p := new(buildInfo)
	if err := json.Unmarshal(out, p); err != nil {
		return nil, err
	}
	var failed error
	for _, name := range slices.Sorted(maps.Keys(p.Files)) {
		note := ""
		switch name {
		case "libstdc++.so.6", "libgcc_s.so.1":
			note = " (used only where the host has none)"
		default:
			var major, minor int
			if _, err := fmt.Sscanf(p.Files[name], "%d.%d", &major, &minor); err != nil || major > 2 || minor > oldestMinor {
				failed = errors.Join(failed, fmt.Errorf("%s needs glibc %s, and RHEL 8 has 2.%d", name, p.Files[name], oldestMinor))
			}
		}
		fmt.Printf("%-20s needs glibc %s%s\n", name, p.Files[name], note)
	}
	return p, failed
}
