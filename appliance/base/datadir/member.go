package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"gatehouse/store/disk"
)

// memberMarkers returns the places of the file that says, outside a data directory, that it belongs to a cluster: beside
// the directory or, if the node's user may not write there, beside the configured key file.
func memberMarkers(data, sealFile string) []string {
	data, _ = filepath.Abs(data) // fails only without a working directory, and then so does every use of the path
	all := []string{data + ".member"}
	if sealFile != "" {
		all = append(all, sealFile+".member")
	}
	return all
}

// MarkMember records that a data directory belongs to a cluster, in place of any earlier record.
func MarkMember(data, sealFile, cluster string) error {
	var failed []error
	for _, path := range memberMarkers(data, sealFile) {
		if old, err := os.ReadFile(path); err == nil && string(old) == cluster+"\n" {
			return nil
		}
		err := disk.WriteFile(path, []byte(cluster+"\n"), 0o600)
		if err == nil {
			return nil
		}
		failed = append(failed, err)
	}
	return fmt.Errorf("cannot record outside %s that this server is a member: %w", data, errors.Join(failed...))
}

// CheckNeverMember refuses to found a cluster in a directory that has belonged to one. It is empty because a disk is
// missing or was replaced, and the new cluster would answer in place of the real one.
func CheckNeverMember(data, sealFile string) error {
	for _, path := range memberMarkers(data, sealFile) {
		if cluster, err := os.ReadFile(path); err == nil {
			return fmt.Errorf("%w: %s is empty, but this server was a member of cluster %.64s: mount its disk, or use 'gatehouse cluster join' or "+
				"'gatehouse restore'; to found a new cluster here, delete %s", ErrData, data, strings.TrimSpace(string(cluster)), path)
		}
	}
	return nil
}
