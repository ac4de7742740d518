package unpack

import (
	"encoding/binary"
	"fmt"
	"io"
	"path"
	"strings"

	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/audit"
	"gatehouse/store/tenantfile"
)

// logDir returns the folder of the audit log that has this name in the keys of rows.
func (u *unpacker) logDir(name string) string {
	origin := name
	for _, log := range u.manifest.Logs {
		if log.Name == name {
			origin = log.Origin
		}
	}
	return path.Join("audit", safeName(strings.ReplaceAll(origin, "/", "-")))
}

// addLeaf writes an audit event unchanged, so that the log can still be verified against its checkpoint, and beside it
// the personal values for which the event has only commitments.
func (u *unpacker) addLeaf(leaf tenantfile.Leaf) error {
	if u.only != "" {
		return nil
	}
	l := &u.manifest.Logs[leaf.Log]
	dir := u.logDir(l.Name)
	if leaf.Seq == 0 {
		if err := u.out.writeFile(path.Join(dir, "checkpoint"), func(w io.Writer) error { _, err := io.WriteString(w, l.Checkpoint); return err }); err != nil {
			return err
		}
	}
	w, err := u.out.appendTo(path.Join(dir, "events.jsonl"))
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintf(w, "%s\n", leaf.Bytes); err != nil {
		return err
	}
	u.Events++
	if sealed := u.index.get(openings, l.Name+"\x00"+string(binary.BigEndian.AppendUint64(nil, uint64(leaf.Seq)))); sealed != "" {
		return u.addOpenings(path.Join(dir, "personal-values.jsonl"), leaf, []byte(sealed))
	}
	return nil
}

func (u *unpacker) addOpenings(file string, leaf tenantfile.Leaf, sealed []byte) error {
	e, err := audit.DecodeLeaf(leaf.Bytes)
	if err != nil {
		return u.reportUnreadable(file, fmt.Errorf("event %d: %w", leaf.Seq, err))
	}
	key, err := u.subjectKey(e.SubjectRef)
	if err != nil || key == nil {
		return err
	}
	plain, err := proposal.OpenCompact(key, records.Place("openings", string(e.Action), e.Object.ID), sealed)
	if err != nil {
		return u.reportUnreadable(file, fmt.Errorf("event %d: %w", leaf.Seq, err))
	}
	return u.out.appendJSON(file, map[string]any{"seq": leaf.Seq, "openings": decode(plain, asJSON)})
}
