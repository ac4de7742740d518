package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// Format is the version of the archive's layout and pieces.
	Format = 1

	infoName = "archive.json" // unencrypted; names the cluster that owns the folder
	testName = "test"         // encrypted piece for checking the archive key
	testText = "gatehouse"

	branchFolder   = "branch"
	stateFolder    = "state"
	logFolder      = "log"
	auditFolder    = "audit"
	pictureFolder  = "pictures"
	signedFolder   = "signed"
	drillFolder    = "drills"
	unnamedFolder  = "unnamed"
	tipFolder      = "state-end"
	ringMarkFolder = "keyring-at"
	secretFolder   = "secret"
	aliveFolder    = "alive"
	prunedFolder   = "pruned"
	leftFolder     = "left"

	// maxSmallFile is the maximum size of archive.json and other small pieces.
	maxSmallFile = 64 << 10
	// maxSigned is the maximum size of the signed checkpoints: about 400 bytes for each of 75,000 logs
	// (store/audit).
	maxSigned = 32 << 20
)

// Kinds of content that a target can hold.
const (
	holdsData = "data"
	holdsKeys = "keys"
)

type targetInfo struct {
	Format  int    `json:"format"`
	Cluster string `json:"cluster"`
	Holds   string `json:"holds"`
}

// readOwnerCluster returns the cluster that owns a target. Errors: ErrNoArchive, ErrFormat.
func readOwnerCluster(ctx context.Context, t Target, holds string) (string, error) {
	b, err := readAll(ctx, t, infoName, maxSmallFile)
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("%w (%s is missing)", ErrNoArchive, infoName)
	}
	if err != nil {
		return "", err
	}
	var a targetInfo
	switch err := json.Unmarshal(b, &a); {
	case err != nil:
		return "", fmt.Errorf("%w: %s: %v", ErrDamaged, infoName, err)
	case a.Format > Format:
		return "", ErrFormat
	case a.Holds != holdsData && a.Holds != holdsKeys:
		return "", fmt.Errorf("%w: %s does not say what the folder holds", ErrDamaged, infoName)
	case a.Holds != holds:
		return "", fmt.Errorf("%w: this folder holds the %s of a backup, not its %s", ErrSwapped, a.Holds, holds)
	}
	return a.Cluster, nil
}

// CheckSameCluster checks that two targets are the data and the keys of one cluster. Errors: ErrNoArchive,
// ErrSwapped, ErrCluster, ErrFormat, ErrDamaged.
func CheckSameCluster(ctx context.Context, data, keys Target) error {
	of, dataErr := readOwnerCluster(ctx, data, holdsData)
	keysOf, keysErr := readOwnerCluster(ctx, keys, holdsKeys)
	// archive.json is plain text, so one target's intact copy shows how to recreate it in the other target.
	repair := func(err error, cluster, holds string) error {
		if cluster == "" || !errors.Is(err, ErrNoArchive) && !errors.Is(err, ErrDamaged) {
			return fmt.Errorf("%s folder: %w", holds, err)
		}
		b, _ := json.Marshal(targetInfo{Format, cluster, holds})
		return fmt.Errorf("%s folder: %w. If the rest of the backup is there, write this line into %s: %s", holds, err, infoName, b)
	}
	switch {
	case dataErr != nil:
		return repair(dataErr, keysOf, holdsData)
	case keysErr != nil:
		return repair(keysErr, of, holdsKeys)
	case of != keysOf:
		return fmt.Errorf("%w: the data belongs to %s, the keys to %s. If these differ in only one character, correct the damaged %s",
			ErrCluster, of, keysOf, infoName)
	}
	return nil
}

// isSystemFile reports whether name is an entry that a file manager, a NAS or a file system creates in a
// folder.
func isSystemFile(name string) bool {
	switch strings.ToLower(name) {
	case "lost+found", "thumbs.db", "desktop.ini", "system volume information", "network trash folder", "temporary items":
		return true
	}
	return strings.IndexAny(name, ".@#$~") == 0
}

// checkEmpty reports whether a target is empty. It returns an error unless the target is empty or belongs to
// the cluster: ErrCluster if another cluster owns it.
func checkEmpty(ctx context.Context, t Target, cluster, holds string) (bool, error) {
	of, err := readOwnerCluster(ctx, t, holds)
	switch {
	case err == nil && of != cluster:
		return false, fmt.Errorf("%w (%s): choose an empty folder", ErrCluster, of)
	case !errors.Is(err, ErrNoArchive):
		return false, err
	}
	all, err := t.List(ctx, "")
	if err != nil {
		return false, err
	}
	for _, e := range all {
		if e.Name != incoming && !isSystemFile(e.Name) {
			return false, fmt.Errorf("the folder for the %s of the backup is not empty (it contains %s): choose an empty one", holds, e.Name)
		}
	}
	return true, nil
}

// CheckTargets checks, without writing, that both targets are empty or belong to the cluster, and reports
// whether the data target is empty. Errors: ErrCluster, ErrFormat.
func CheckTargets(ctx context.Context, data, keys Target, cluster string) (empty bool, err error) {
	if _, err := checkEmpty(ctx, keys, cluster, holdsKeys); err != nil {
		return false, err
	}
	return checkEmpty(ctx, data, cluster, holdsData)
}

// initTarget marks an empty target as belonging to the cluster. Error: ErrCluster.
func initTarget(ctx context.Context, t Target, cluster, holds string) error {
	if empty, err := checkEmpty(ctx, t, cluster, holds); !empty {
		return err
	}
	b, err := json.Marshal(targetInfo{Format, cluster, holds})
	if err != nil {
		return err
	}
	return t.Put(ctx, infoName, strings.NewReader(string(b)+"\n"))
}

// Archive is a cluster's backup in the data target. It is safe for concurrent use.
type Archive struct {
	Cluster string
	// Progress, if not nil, is called with the progress of each stage of a long read.
	Progress func(stage string, done, total int)

	target Target
	key    [32]byte
}

func (a *Archive) reportProgress(stage string, done, total int) {
	if a.Progress != nil {
		a.Progress(stage, done, total)
	}
}

// Init creates an archive in an empty target, or opens the cluster's existing one. It returns ErrCluster or
// any error of Open.
func Init(ctx context.Context, t Target, cluster string, key [32]byte) (*Archive, error) {
	if err := initTarget(ctx, t, cluster, holdsData); err != nil {
		return nil, err
	}
	a := &Archive{Cluster: cluster, target: t, key: key}
	err := a.put(ctx, testName, func(w io.Writer) error { _, err := io.WriteString(w, testText); return err })
	if err = ignoreError(err, fs.ErrExist); err != nil {
		return nil, err
	}
	return Open(ctx, t, key)
}

// Open opens an existing archive. Errors: ErrNoArchive, ErrFormat, ErrSecret.
func Open(ctx context.Context, t Target, key [32]byte) (*Archive, error) {
	cluster, err := readOwnerCluster(ctx, t, holdsData)
	if err != nil {
		return nil, err
	}
	a := &Archive{Cluster: cluster, target: t, key: key}
	b, err := a.readSmallPiece(ctx, testName)
	if err == nil && string(b) == testText || err != nil && !IsDataLoss(err) {
		return a, err
	}
	// The test piece itself may be damaged or missing. Any other piece proves the key as well.
	branches, listed := a.listNumbers(ctx, branchFolder)
	for _, branch := range branches {
		if _, err := a.BranchOwner(ctx, branch); err == nil {
			return a, nil
		}
	}
	if errors.Is(err, ErrMissing) && len(branches) == 0 {
		return nil, cmp.Or(listed, err)
	}
	return nil, cmp.Or(listed, ErrSecret)
}

func (a *Archive) readSmallPiece(ctx context.Context, name string) (b []byte, err error) {
	err = a.get(ctx, name, func(r io.Reader) error { b, err = io.ReadAll(io.LimitReader(r, maxSmallFile)); return err })
	return b, err
}

// formatNumber pads n with zeros, so that names sort in numeric order.
func formatNumber(n uint64) string { return fmt.Sprintf("%020d", n) }

func parseNumber(s string) (uint64, bool) {
	n, err := strconv.ParseUint(s, 10, 64)
	return n, err == nil && s == formatNumber(n)
}

// listNumbered lists the entries of a folder whose names are numbers, in order.
func (a *Archive) listNumbered(ctx context.Context, folder string) ([]Entry, error) {
	all, err := a.target.List(ctx, folder)
	return slices.DeleteFunc(all, func(e Entry) bool { _, ok := parseNumber(e.Name); return !ok }), err
}

// listNumbers returns the numbers that name entries of a folder, in order.
func (a *Archive) listNumbers(ctx context.Context, folder string) (all []uint64, err error) {
	entries, err := a.listNumbered(ctx, folder)
	for _, e := range entries {
		n, _ := parseNumber(e.Name)
		all = append(all, n)
	}
	return all, err
}

// LatestBranch returns the newest branch, or 0 if there is none. A branch holds what a cluster writes in one
// epoch of its audit logs. A restored cluster begins the next branch, and the previous cluster must stop
// writing.
func (a *Archive) LatestBranch(ctx context.Context) (uint64, error) {
	all, err := a.listNumbers(ctx, branchFolder)
	if err != nil || len(all) == 0 {
		return 0, err
	}
	return all[len(all)-1], nil
}

// CreateBranch creates a branch with the given owner. It returns fs.ErrExist if the branch exists.
func (a *Archive) CreateBranch(ctx context.Context, branch uint64, owner string) error {
	return a.put(ctx, path.Join(branchFolder, formatNumber(branch)), func(w io.Writer) error { _, err := io.WriteString(w, owner); return err })
}

// BranchOwner returns the owner that was passed to CreateBranch.
func (a *Archive) BranchOwner(ctx context.Context, branch uint64) (string, error) {
	b, err := a.readSmallPiece(ctx, path.Join(branchFolder, formatNumber(branch)))
	return string(b), err
}

// ListStateCopies returns the last log index of each copy of the state in a branch, and when the newest copy
// was written.
func (a *Archive) ListStateCopies(ctx context.Context, branch uint64) (all []uint64, newest time.Time, err error) {
	entries, err := a.target.List(ctx, path.Join(stateFolder, formatNumber(branch)))
	for _, e := range entries {
		if n, ok := parseNumber(e.Name); ok {
			all, newest = append(all, n), e.Time
		}
	}
	return all, newest, err
}

// stateName returns the name of the copy of the state that ends at index.
func stateName(branch, index uint64) string {
	return path.Join(stateFolder, formatNumber(branch), formatNumber(index))
}

// PutState stores a copy of the state. Its tip is the copy's last entry and hash, which lets a
// writer compare histories without reading the copy.
func (a *Archive) PutState(ctx context.Context, branch uint64, tip Tip, f File) error {
	if err := a.putTip(ctx, tipName(branch, tip.Index), tip); err != nil {
		return err
	}
	return a.putFile(ctx, stateName(branch, tip.Index), f)
}

// PutCheckpoints stores the signed checkpoints of the audit logs, by log name, as they were before a copy of
// the state was made.
func (a *Archive) PutCheckpoints(ctx context.Context, branch, index uint64, notes map[string]string) error {
	err := a.put(ctx, path.Join(signedFolder, formatNumber(branch), formatNumber(index)), func(w io.Writer) error { return json.NewEncoder(w).Encode(notes) })
	return ignoreError(err, fs.ErrExist)
}

// ReadCheckpoints returns the checkpoints of the newest copy of the state that ends at or before index.
// Checkpoints without a copy are ignored: their writer was killed, and the log may lack them.
func (a *Archive) ReadCheckpoints(ctx context.Context, branch, index uint64) (notes map[string]string, err error) {
	copies, _, err := a.ListStateCopies(ctx, branch)
	if err != nil {
		return nil, err
	}
	all, err := a.listNumbers(ctx, path.Join(signedFolder, formatNumber(branch)))
	all = slices.DeleteFunc(all, func(n uint64) bool { return n > index || !slices.Contains(copies, n) })
	if err != nil || len(all) == 0 {
		return nil, err
	}
	name := path.Join(signedFolder, formatNumber(branch), formatNumber(all[len(all)-1]))
	err = a.get(ctx, name, func(r io.Reader) error {
		if err := json.NewDecoder(io.LimitReader(r, maxSigned)).Decode(&notes); err != nil {
			return wrapDamaged(name, err)
		}
		return nil
	})
	return notes, err
}

// RecordDrill records a successful restore drill.
func (a *Archive) RecordDrill(ctx context.Context, at time.Time) error {
	err := a.put(ctx, path.Join(drillFolder, formatNumber(uint64(at.Unix()))), func(w io.Writer) error { _, err := io.WriteString(w, "good"); return err })
	return ignoreError(err, fs.ErrExist)
}

// LastDrill returns the time of the last successful drill, or zero. It ignores records that a wrong clock has
// dated more than a day after now.
func (a *Archive) LastDrill(ctx context.Context, now time.Time) (time.Time, error) {
	all, err := a.listNumbers(ctx, drillFolder)
	all = slices.DeleteFunc(all, func(n uint64) bool { return n > uint64(now.Add(24*time.Hour).Unix()) })
	if err != nil || len(all) == 0 {
		return time.Time{}, err
	}
	return time.Unix(int64(all[len(all)-1]), 0), nil
}
