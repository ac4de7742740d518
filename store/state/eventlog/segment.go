package eventlog

import (
	"crypto/sha256"
	"fmt"
	"math/bits"
	"strconv"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
	"gatehouse/store/audit/segment"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Cosigned refuses a command because the checkpoint has the maximum number of witnesses.
const Cosigned rule.Refusal = "cosigned_enough"

// MaxLeavesPerSeal limits the leaves that one entry deletes. With their hashes that is 12,000 rows, deleted
// while the state is locked.
const MaxLeavesPerSeal = 4096

// SealSegment deletes a batch of leaves of the oldest full segment from the state, along with the hashes that
// those leaves complete below the segment's root. If this node has no segment file yet, it first writes the
// file from the rows, so the file too is a function of the state. The last batch logs that the segment is
// sealed.
func SealSegment(a *rule.Context, p *command.SealSegment) error {
	log := ResolveLogRow(a, p.Log)
	head, err := db.Load[command.Head](a, table.Heads, table.Key(log))
	if err != nil && a.Get(table.Heads, table.Key(log)) == nil {
		return rule.Refuse(rule.Malformed)
	}
	if err != nil {
		return err
	}
	n := head.Sealed >> segment.Height
	end := (n + 1) << segment.Height
	if a.Tenant != "" || head.Size < end || p.Until <= head.Sealed || p.Until > min(end, head.Sealed+MaxLeavesPerSeal) {
		return rule.Refuse(rule.Malformed)
	}
	name, err := LogOrigin(a, log)
	if err != nil {
		return err
	}
	root, err := newRowHashes(a, log).Hash(tlog.StoredHashIndex(segment.Height, int64(n)))
	if err != nil {
		return err
	}
	if head.Sealed == n<<segment.Height {
		if err := a.Segments.Write(name, int64(n), root, leafSource(a, log)); err != nil {
			return fmt.Errorf("%w: cannot write segment %d of %s: %w", db.ErrUnusable, n, name, err)
		}
	}
	for seq := head.Sealed; seq < p.Until; seq++ {
		a.Del(table.Leaves, table.Key(log, table.Uint64Key(seq)))
		first := uint64(tlog.StoredHashIndex(0, int64(seq)))
		for level := range min(bits.TrailingZeros64(seq+1)+1, segment.Height) {
			a.Del(table.Hashes, table.Key(log, table.Uint64Key(first+uint64(level))))
		}
	}
	head.Sealed = p.Until
	if err := a.Store(table.Heads, table.Key(log), head); err != nil || p.Until < end {
		return err
	}
	_, err = Append(a, audit.System, &command.Event{
		Id:         a.DeriveEventID(0),
		Action:     string(audit.LogSegmentSeal),
		ObjectType: "log",
		ObjectId:   p.Log,
		Result:     string(audit.OK),
		Facts:      map[string]string{"origin": name, "segment": strconv.FormatUint(n, 10), "root": root.String()},
	})
	return err
}

// leafSource returns a reader for the leaves of a log that are stored in the state.
func leafSource(a *rule.Context, log string) segment.LeafSource {
	return func(seq int64) ([]byte, error) {
		b := a.Get(table.Leaves, table.Key(log, table.Uint64Key(uint64(seq))))
		if b == nil {
			return nil, fmt.Errorf("%w: leaf %d of log %s is missing", db.ErrUnusable, seq, log)
		}
		return b, nil
	}
}

// maxCosignatures limits the witness signatures on a checkpoint. A signed note has at most 100, including the
// log's own.
const maxCosignatures = 32

// StoreCosignature stores a witness's signature on a checkpoint of the command's log. The proposer has
// verified it.
func StoreCosignature(a *rule.Context, p *command.Cosign) error {
	c := p.Cosignature
	log := ResolveLogRow(a, LogOf(a))
	head, err := db.Load[command.Head](a, table.Heads, table.Key(log))
	if err != nil || c.GetSize() == 0 || c.Size > head.Size || c.Witness == "" || c.Line == "" {
		return rule.Refuse(rule.Malformed)
	}
	k := cosignatureKey(log, c)
	if a.Get(table.Cosignatures, k) != nil {
		return rule.Refuse(rule.Exists)
	}
	n := 0
	a.Scan(table.Cosignatures, table.Key(log, table.Uint64Key(c.Size)), nil, func(_, _ []byte) bool {
		n++
		return n < maxCosignatures
	})
	if n == maxCosignatures {
		return rule.Refuse(Cosigned)
	}
	a.Answer.Id = c.Witness
	return a.Store(table.Cosignatures, k, c)
}

// cosignatureKey returns the key of a cosignature: log, size ‖ SHA-256 of the witness's key.
func cosignatureKey(log string, c *command.Cosignature) []byte {
	witness := sha256.Sum256([]byte(c.Witness))
	return table.Key(log, table.Uint64Key(c.Size)+string(witness[:]))
}
