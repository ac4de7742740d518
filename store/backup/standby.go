package backup

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"path"
	"slices"
	"time"

	"gatehouse/store/id"
)

const standbyFolder = "standby"

// MaxNeededPictures limits the pictures that one report names to about a quarter of its maximum size.
const MaxNeededPictures = 256

// StandbyReport is the status that a standby leaves in the archive for the cluster that it follows. It is a
// piece, so only a holder of the archive key can write one.
type StandbyReport struct {
	ID     string    `json:"id"`
	Name   string    `json:"name"`
	At     time.Time `json:"at"` // by the standby's clock
	Branch uint64    `json:"branch"`
	Index  uint64    `json:"index"` // the newest entry that it has applied and verified
	Until  time.Time `json:"until"` // when that entry was proposed
	// LagSeconds is the time since it last had everything that a running cluster had backed up.
	LagSeconds      float64 `json:"lag_seconds"`
	PicturesMissing int     `json:"pictures_missing"`
	// PicturesLost counts those of them that are damaged in the backup, or long overdue there.
	PicturesLost int `json:"pictures_lost"`
	// NeedsPictures asks the cluster to write some of the lost pictures again, at most MaxNeededPictures.
	NeedsPictures []string `json:"needs_pictures,omitempty"`
	// WipedUntil is the entry up to which it has nothing left of erased subjects.
	WipedUntil uint64 `json:"wiped_until"`
	// Approvers reports whether two credentials exist that may promote it together.
	Approvers bool   `json:"two_approvers"`
	Problem   string `json:"problem,omitempty"`
	// NeedsCopy asks for a new copy of the state, because the log cannot be followed.
	NeedsCopy bool `json:"needs_copy,omitempty"`
	Promoted  bool `json:"promoted,omitempty"`
}

// PutStandbyReport replaces a standby's report.
func (a *Archive) PutStandbyReport(ctx context.Context, r *StandbyReport) error {
	name := path.Join(standbyFolder, r.ID)
	var piece bytes.Buffer
	if err := a.encryptPiece(name, &piece, func(w io.Writer) error { return json.NewEncoder(w).Encode(r) }); err != nil {
		return err
	}
	return a.target.Replace(ctx, name, piece.Bytes())
}

// ReadStandbyReports returns the reports of all standbys. It skips those that are damaged or forged.
func (a *Archive) ReadStandbyReports(ctx context.Context) (all []*StandbyReport, err error) {
	entries, err := a.target.List(ctx, standbyFolder)
	for _, e := range entries {
		if e.Folder || id.Check(id.Node, e.Name) != nil {
			continue
		}
		b, err := a.readSmallPiece(ctx, path.Join(standbyFolder, e.Name))
		if err != nil && !IsDataLoss(err) {
			return nil, err
		}
		if r := new(StandbyReport); err == nil && json.Unmarshal(b, r) == nil && r.ID == e.Name {
			r.NeedsPictures = slices.DeleteFunc(r.NeedsPictures, func(name string) bool { return !isPictureName(name) })
			all = append(all, r)
		}
	}
	return all, err
}
