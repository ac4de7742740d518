package db

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"gatehouse/store/testtier"
)

// The limit applies to the whole process, so this test is not parallel.
func TestLimitOnTheAddressSpace(t *testing.T) {
	testtier.Sequential(t) // The detector maps terabytes.
	statm, err := os.ReadFile("/proc/self/statm")
	var pages uint64
	var was unix.Rlimit
	if _, scanned := fmt.Sscan(string(statm), &pages); errors.Join(err, scanned, unix.Getrlimit(unix.RLIMIT_AS, &was)) != nil {
		t.Fatal("the size of the address space is unknown")
	}
	used := pages * uint64(os.Getpagesize())
	if used > 16<<30 {
		t.Skip("another test has mapped too much already")
	}
	if err := unix.Setrlimit(unix.RLIMIT_AS, &unix.Rlimit{Cur: min(used+8<<30, was.Cur), Max: was.Max}); err != nil {
		t.Fatal(err)
	}
	defer unix.Setrlimit(unix.RLIMIT_AS, &was)
	path := filepath.Join(t.TempDir(), "state.db")
	s, err := Open(path, Options{Create: true})
	if err != nil {
		t.Fatalf("a small file: %v", err)
	}
	if err := errors.Join(s.Close(), os.Truncate(path, 32<<30)); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(path, Options{}); err == nil || errors.Is(err, ErrUnusable) || !strings.Contains(err.Error(), "LimitAS") {
		t.Errorf("a file beyond the limit: %v", err)
	}
}

func TestMappingGrowsWithTheFile(t *testing.T) {
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_AS, &limit) != nil || limit.Cur != unix.RLIM_INFINITY {
		t.Skip("the address space is limited")
	}
	path := filepath.Join(t.TempDir(), "state.db")
	for size, want := range map[int64]int{0: 1 << 40, 512 << 30: 4 << 40} {
		if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, size)); err != nil {
			t.Fatal(err)
		}
		if got := mappingSize(path); got != want {
			t.Errorf("a file of %d bytes gets a mapping of %d, want %d", size, got, want)
		}
	}
}
