package rest

import (
	"unicode/utf8"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/picture"
	"gatehouse/store/command"
)

func (s *Server) addBlocked(r *request) (*api.BlocklistEntry, error) {
	release, err := s.acquireSlot(r.who, r.Request)
	if err != nil {
		return nil, err
	}
	defer release()
	limitBody(r.w, r.Request, int64(picture.DefaultLimits().Bytes)+FormOverhead)
	in, err := readFields(r.Request, map[string]int{"face": picture.DefaultLimits().Bytes, "session": maxText, "reason": records.MaxReason * utf8.UTFMax})
	if err != nil {
		return nil, err
	}
	from, err := parseProbe(in)
	if err != nil {
		return nil, err
	}
	if err := r.checkKeyOf(in["face"], in["session"], in["reason"]); err != nil {
		return nil, err
	}
	row, err := s.Faces.Block(r.ctx, r.who, from, string(in["reason"]), r.idem)
	if err != nil {
		return nil, err
	}
	r.w.Header().Set("Location", "/v1/blocklist/"+row.Id)
	return new(blocklistEntry(row)), nil
}

func blocklistEntry(row *command.Blocked) api.BlocklistEntry {
	return api.BlocklistEntry{Id: row.Id, Session: opt.Of(row.Session), CreatedAt: timeFromNs(row.CreatedNs), CreatedBy: row.CreatedBy}
}

// blocklistEntries converts entries, and marks those that only the old pack of a model migration can find.
func (s *Server) blocklistEntries(rows ...*command.Blocked) ([]api.BlocklistEntry, error) {
	needy, pack, err := s.Migration.EntriesNeedingOldPack(rows...)
	out := make([]api.BlocklistEntry, len(rows))
	for i, row := range rows {
		if out[i] = blocklistEntry(row); needy[row.Id] {
			out[i].NeedsPack = &pack
		}
	}
	return out, err
}

func (s *Server) listBlocked(r *request, params api.ListBlockedParams) (*api.Blocklist, error) {
	after, n, err := parsePage(params.Cursor, params.Limit)
	if err != nil {
		return nil, err
	}
	rows, err := s.Faces.Blocklist(r.ctx, r.who, after, n)
	if err != nil {
		return nil, err
	}
	all, err := s.blocklistEntries(rows...)
	return &api.Blocklist{Entries: all, Next: nextPage(rows, n, (*command.Blocked).GetId)}, err
}

func (s *Server) getBlocked(r *request, entry string) (*api.BlocklistEntry, error) {
	row, reason, err := s.Faces.GetBlocked(r.ctx, r.who, entry)
	if err != nil {
		return nil, err
	}
	out, err := s.blocklistEntries(row)
	if err != nil {
		return nil, err
	}
	out[0].Reason = &reason
	return &out[0], nil
}

func (s *Server) removeBlocked(r *request, entry string, params api.RemoveBlockedParams) (*api.BlocklistRemoval, error) {
	gone, err := s.Faces.Unblock(r.ctx, r.who, entry, string(params.Reason))
	if err != nil {
		return nil, err
	}
	return &api.BlocklistRemoval{Id: entry, RemovedAt: timeFromNs(gone.ErasedNs), Pending: []string{pendingErasure}}, nil
}
