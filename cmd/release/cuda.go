package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"gatehouse/cmd/internal/assets"
	"gatehouse/installer/bundle"
)

// cudaPack builds the CUDA pack from the files that 'go run ./cmd/assets --cuda' has written.
func cudaPack(dir, name string) error {
	known, err := assets.CUDAPack.Open()
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(dir) // sorted by name, like the list
	if err != nil {
		return err
	}
	var sources []bundle.Source
	for _, e := range entries {
		f, err := os.Open(filepath.Join(dir, e.Name()))
		if err != nil {
			return err
		}
		defer f.Close()
		st, err := f.Stat()
		if err != nil {
			return err
		}
		sources = append(sources, bundle.Source{Name: e.Name(), Bytes: st.Size(), From: f})
	}
	var list bundle.Manifest
	if err := json.Unmarshal(known, &list); err != nil {
		return err
	}
	err = replace(name, func(to *os.File) error {
		if err := bundle.Write(to, list.Version, sources); err != nil {
			return err
		}
		st, err := to.Stat()
		if err != nil {
			return err
		}
		_, err = bundle.OpenWithManifest(to, st.Size(), known)
		if errors.Is(err, bundle.ErrOther) {
			err = fmt.Errorf("%s has other files than assets.lock names: delete it and run 'make cuda-pack' again", dir)
		}
		return err
	})
	if err == nil {
		fmt.Println(name)
	}
	return err
}
