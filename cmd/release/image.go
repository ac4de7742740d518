package main

import (
	"errors"
	"os"
	"path"
	"path/filepath"
)

const (
	imageArchive = "gatehouse-image.tar"
	// libraryDir is where Debian's loader looks without a cache.
	libraryDir = "usr/lib/x86_64-linux-gnu"
	// driverDirs are the other folders into which container runtimes mount NVIDIA's driver. The image has no ld.so.cache in
	// which they could register it.
	driverDirs = "/usr/local/nvidia/lib64:/usr/lib64"
)

// writeContainerFiles writes the image of a program and the chart into the program's folder, from the sources in root.
func writeContainerFiles(root, program, version string) error {
	unpacked, err := os.MkdirTemp("", "gatehouse-image-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(unpacked)
	if err := call(nil, "go", "run", "./cmd/assets", "--lock", filepath.Join(root, "assets.lock"), "--image", unpacked); err != nil {
		return err
	}

	image, err := buildImage(root, unpacked, program, version)
	if err != nil {
		return err
	}
	out := filepath.Dir(program)
	if err := replace(filepath.Join(out, imageArchive), func(f *os.File) error { return image.write(f) }); err != nil {
		return err
	}
	return writeChart(root, version, filepath.Join(out, chartArchive))
}

// buildImage returns an image of two layers. Releases share the first until a library changes. The folder unpacked holds the
// files of the list "image" in assets.lock.
func buildImage(root, unpacked, program, version string) (tree, error) {
	system, err := systemLayer(root, unpacked)
	if err != nil {
		return nil, err
	}

	own := tree{}
	err = errors.Join(
		own.copyFile("usr/bin/gatehouse", program, 0o755),
		own.copyFile("usr/share/doc/gatehouse/LICENSE", filepath.Join(root, "LICENSE"), 0o644),
		own.copyFile("usr/share/doc/gatehouse/NOTICE", filepath.Join(root, "NOTICE"), 0o644))
	if err != nil {
		return nil, err
	}

	config := containerConfig{
		User:       "65532:65532", // a number, so that Kubernetes can tell that it is not root's
		Entrypoint: []string{"/usr/bin/gatehouse"},
		Cmd:        []string{"run", "--config", "/etc/gatehouse/gatehouse.yaml"},
		// Local commands unpack the CUDA pack into the cache, and there is no home for one.
		Env:        []string{"PATH=/usr/bin", "LD_LIBRARY_PATH=" + driverDirs, "XDG_CACHE_HOME=/tmp"},
		WorkingDir: "/",
		Labels: map[string]string{
			"org.opencontainers.image.title":   "Gatehouse",
			"org.opencontainers.image.version": version,
		},
	}
	return layOut("localhost/gatehouse", version, config, system, own)
}

// systemLayer returns the libraries that the program, the CUDA pack, NVIDIA's driver and an HSM's module expect of a system.
func systemLayer(root, unpacked string) (tree, error) {
	const loader = "ld-linux-x86-64.so.2"
	layer := tree{
		"etc":             directory(0o755),
		"tmp":             directory(0o1777),
		"lib64/" + loader: symlink("../" + libraryDir + "/" + loader),
	}
	err := errors.Join(
		layer.copyDir(".", unpacked),
		layer.copyFile("usr/share/doc/libc6/LGPL-2.1", filepath.Join(root, "cmd/assets/licences/lgpl-2.1.txt"), 0o644),
		layer.copyFile(libraryDir+"/"+loader, filepath.Join(unpacked, libraryDir, loader), 0o755))
	for _, name := range []string{"libgcc_s.so.1", "libstdc++.so.6"} { // 'gatehouse licences' prints their licence
		err = errors.Join(err, layer.copyFile(path.Join(libraryDir, name), filepath.Join(root, "build/assets", name), 0o644))
	}
	return layer, err
}
