package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// volume prepares a pod's volume as the kubelet does, and returns its folder.
func (k *kubernetes) volume(p *pod, name string) string {
	volumes := p.manifest.Spec.Volumes
	v := volumeManifest{PersistentVolumeClaim: &struct{ ClaimName string }{name + "-" + p.name}} // from a claim's template
	if i := slices.IndexFunc(volumes, func(v volumeManifest) bool { return v.Name == name }); i >= 0 {
		v = volumes[i]
	}

	dir := filepath.Join(p.dir, name)
	switch {
	case v.PersistentVolumeClaim != nil:
		dir = k.claim(v.PersistentVolumeClaim.ClaimName)
		must(os.MkdirAll(dir, 0o755))
		applyFSGroup(dir)
	case v.EmptyDir != nil:
		must(os.Mkdir(dir, 0o755))
		applyFSGroup(dir)
	case v.ConfigMap != nil:
		project(dir, k.chart.Config.Data, 0o644)
	case v.DownwardAPI != nil:
		project(dir, p.manifest.Metadata.Annotations, 0o644)
	case v.Secret != nil:
		project(dir, map[string]string{"secret": k.secret}, fs.FileMode(v.Secret.DefaultMode))
	default:
		must(fmt.Errorf("the trial cannot provide the volume %s", name))
	}
	return dir
}

// claim returns the folder of a persistent volume.
func (k *kubernetes) claim(name string) string { return filepath.Join(k.dir, "claims", name) }

// applyFSGroup gives the pod's group access to all of a volume. Some storage drivers do that at every mount.
func applyFSGroup(volume string) {
	must(filepath.WalkDir(volume, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.Type()&fs.ModeSymlink != 0 {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		mode := info.Mode() | 0o660
		if entry.IsDir() {
			mode |= fs.ModeSetgid | 0o110
		}
		if err := os.Lchown(path, -1, hostFSGroup); err != nil {
			return err
		}
		return os.Chmod(path, mode)
	}))
}

// project writes or replaces the files of a Secret or ConfigMap. Each is a link through the link ..data, which changes atomically.
func project(dir string, files map[string]string, mode fs.FileMode) {
	must(os.MkdirAll(dir, 0o755))
	version, err := os.MkdirTemp(dir, "..version-")
	must(err)
	must(os.Chmod(version, 0o755))
	for name, text := range files {
		must(os.WriteFile(filepath.Join(version, name), []byte(text), mode))
		must(os.Chown(filepath.Join(version, name), hostRoot, hostFSGroup))
		if err := os.Symlink("..data/"+name, filepath.Join(dir, name)); !os.IsExist(err) {
			must(err)
		}
	}
	must(os.Symlink(filepath.Base(version), filepath.Join(dir, "..data_tmp")))
	must(os.Rename(filepath.Join(dir, "..data_tmp"), filepath.Join(dir, "..data")))
}
