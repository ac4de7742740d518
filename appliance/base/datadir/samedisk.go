package datadir

import "golang.org/x/sys/unix"

// IsOnSameDisk reports whether a path exists on the file system of the data directory, so that a copy of that has both.
func IsOnSameDisk(data, path string) bool {
	var dir, other unix.Stat_t
	return unix.Stat(data, &dir) == nil && unix.Stat(path, &other) == nil && dir.Dev == other.Dev
}
