package datadir

import (
	"errors"
	"os"
	"path/filepath"
)

// StandbyFile exists in place of node.json while the directory belongs to a standby.
const StandbyFile = "standby.json"

// FenceFile holds the signed fence that has stopped a node for good.
const FenceFile = "fenced"

// ErrStandby is returned, with ErrData, to a tool that expects a node's directory.
var ErrStandby = errors.New("belongs to a standby, which is no node until it is promoted")

// IsStandby reports whether dir belongs to a standby whose promotion is not complete.
func IsStandby(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, StandbyFile))
	return err == nil
}

// CheckOwnership returns an error unless this user owns every file in dir.
func CheckOwnership(dir, sealFile string) error {
	return (&NodeFile{SealFile: sealFile}).checkOwnership(dir)
}
