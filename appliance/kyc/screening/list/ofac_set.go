package list

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"

	"gatehouse/appliance/kyc/table"
)

const (
	// ofacRemarksWidth is the length at which OFAC cuts remarks and continues them in the file of comments.
	ofacRemarksWidth = 1000
	// endMark is Ctrl-Z, the last byte of each of OFAC's CSV files.
	endMark = 0x1a
	// The file of aliases is sorted by entry, so a cut one leaves the last entries without any. In two whole SDN
	// lists, the longest run of entries without an alias was 272, or 3.3 %; in a consolidated list it was 4.
	maxAliasGap, maxAliasGapPercent = 20, 5
)

// CheckOFACSet returns a warning for each of OFAC's CSV files that is missing from a set that Read accepts, or
// is evidently cut. The file of addresses is not checked, because addresses are not compared.
func CheckOFACSet(ctx context.Context, files ...File) (warnings []string, err error) {
	all := map[fileKind]*detectedFile{}
	for _, f := range files {
		one, err := detectFile(ctx, f)
		if errors.Is(err, table.ErrEmpty) {
			continue
		}
		if err != nil {
			return nil, err
		}
		all[one.kind] = one
	}
	if all[sdn] == nil {
		return nil, nil
	}
	aliased, err := entryNumbers(ctx, all[alt])
	if err != nil {
		return nil, err
	}
	continued, err := entryNumbers(ctx, all[comments])
	if err != nil {
		return nil, err
	}
	last := 0
	for n := range aliased {
		last = max(last, n)
	}
	var entries, later, cutRemarks int
	err = eachRow(ctx, all[sdn], func(t *table.Reader) error {
		entries++
		n := entryNumber(t)
		if n > last {
			later++
		}
		if len(t.Row[sdnRemarks]) >= ofacRemarksWidth && !continued[n] {
			cutRemarks++
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	switch {
	case all[alt] == nil:
		warnings = append(warnings, "the file of aliases (alt.csv or cons_alt.csv) is missing, so about half of the listed names are not compared; "+
			"import all files together")
	case later > maxAliasGap && later*100 > entries*maxAliasGapPercent:
		warnings = append(warnings, fmt.Sprintf("%s seems to be cut: it has no alias for the last %d of %d entries; download it again",
			all[alt].file.Name, later, entries))
	default:
		if lost, err := lacksEndMark(ctx, all[alt].file, all[sdn].file); err != nil {
			return nil, err
		} else if lost {
			warnings = append(warnings, fmt.Sprintf("%s seems to be cut: it lacks the end-of-file mark that %s has; download it again",
				all[alt].file.Name, all[sdn].file.Name))
		}
	}
	if cutRemarks > 0 {
		warnings = append(warnings, fmt.Sprintf("the file of comments (sdn_comments.csv or cons_comments.csv) is missing or cut, so %d of the entries "+
			"may lack dates of birth, documents or weak aliases; import all files together", cutRemarks))
	}
	return warnings, nil
}

// entryNumbers returns the entries that the rows of one of OFAC's files belong to. f may be nil.
func entryNumbers(ctx context.Context, f *detectedFile) (map[int]bool, error) {
	if f == nil {
		return nil, nil
	}
	all := map[int]bool{}
	return all, eachRow(ctx, f, func(t *table.Reader) error { all[entryNumber(t)] = true; return nil })
}

// entryNumber returns the ID of the current row's entry, or 0 if that is no number.
func entryNumber(t *table.Reader) int {
	n, _ := strconv.Atoi(table.Clean(t.Row[ofacID]))
	return n
}

// lacksEndMark reports whether f has no end mark although main has one. A set that a tool has saved again has none at all.
func lacksEndMark(ctx context.Context, f, main File) (bool, error) {
	if marked, err := hasEndMark(ctx, f); marked || err != nil {
		return false, err
	}
	return hasEndMark(ctx, main)
}

func hasEndMark(ctx context.Context, f File) (bool, error) {
	s, err := table.Open(ctx, f)
	if err != nil {
		return false, err
	}
	defer s.Close()
	for marked := false; ; {
		s.BeginEntry()
		switch b, err := s.ReadByte(); {
		case errors.Is(err, io.EOF):
			return marked, nil
		case err != nil:
			return false, err
		case b != '\r' && b != '\n':
			marked = b == endMark
		}
	}
}
