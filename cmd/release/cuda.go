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

// cudaPack fetches the CUDA libraries into dir, and packs them.
func cudaPack(dir, name string) error {
	if err := call(nil, "go", "run", "./cmd/assets", "--cuda", dir); err != nil {
		return err
	}
	known, err := assets.CUDAPack.Open()
	if err != nil {
		return err
	}
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	if err := errors.Join(err, os.MkdirAll(filepath.Dir(name), 0o755)); err != nil {
		return err
	}
	var list bundle.Manifest
	if err := json.Unmarshal(known, &list); err != nil {
		return err
	}
	err = replace(name, func(to *os.File) error {
		if err := writeBundle(to, list.Version, files); err != nil {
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
