package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/audit"
	"gatehouse/store/audit/trust"
)

// errNotProved means that the node's proof failed verification.
var errNotProved = errors.New("not proved")

// maxKeyFileSize is the size limit of a file with one key.
const maxKeyFileSize = 4 << 10

// trustedKeys holds the keys that verify one log's checkpoints.
type trustedKeys struct {
	policy *trust.Policy
	origin string
	pinned bool // supplied by the user, not by the node
}

// loadTrustedKeys reads the policy or single key that the user has pinned. Without a file it uses the key
// that the node reports.
func loadTrustedKeys(ctx context.Context, n *client.Client, log api.Log, file string) (*trustedKeys, error) {
	if file == "" {
		text, err := n.AuditKey(ctx, log)
		if err != nil {
			return nil, err
		}
		p, err := trust.ParsePolicy([]byte(text))
		if err != nil || len(p.Logs()) != 1 {
			return nil, fmt.Errorf("%w: the node did not return a valid log key: %w", errNotProved, err)
		}
		return &trustedKeys{p, p.Logs()[0], false}, nil
	}
	b, err := cli.ReadSmall(file, maxPolicy)
	if err != nil {
		return nil, err
	}
	p, err := trust.ParseSaved(b, trust.ParsePolicy)
	if err != nil {
		return nil, cli.Refusef(file,
			"the file contains no log key: %w; use one line of the form <origin>+<hash>+<key>, or the output of 'audit trust'", err)
	}
	origins := p.Logs()
	if len(origins) > 1 {
		origins = slices.DeleteFunc(origins, func(origin string) bool {
			_, name, _, err := audit.ParseOrigin(origin)
			return err != nil || (name == audit.System) != (log == api.LogSystem)
		})
	}
	if origins = latestEpochs(origins); len(origins) > 1 { // the policy of an imported tenant also pins other clusters' logs
		if key, err := n.AuditKey(ctx, log); err == nil {
			if current, _, _ := strings.Cut(key, "+"); slices.Contains(origins, current) && isSameLog(origins) {
				origins = []string{current}
			}
		}
	}
	if len(origins) != 1 {
		return nil, cli.Refusef(file, "the file has keys for %d logs that could be meant: keep only the keys of one log", len(origins))
	}
	return &trustedKeys{p, origins[0], true}, nil
}

// isSameLog reports whether all origins name one tenant's log, in whichever cluster.
func isSameLog(origins []string) bool {
	_, first, _, _ := audit.ParseOrigin(origins[0])
	return !slices.ContainsFunc(origins, func(origin string) bool {
		_, tenant, _, _ := audit.ParseOrigin(origin)
		return tenant != first
	})
}

// latestEpochs returns origins with only the last epoch of each log.
func latestEpochs(origins []string) []string {
	last := map[string]int64{}
	for _, origin := range origins {
		if cluster, tenant, epoch, err := audit.ParseOrigin(origin); err == nil {
			last[cluster+"/"+tenant] = max(epoch, last[cluster+"/"+tenant])
		}
	}
	return slices.DeleteFunc(slices.Clone(origins), func(origin string) bool {
		cluster, tenant, epoch, err := audit.ParseOrigin(origin)
		return err == nil && epoch < last[cluster+"/"+tenant]
	})
}

// keys returns the keys that are valid at the checkpoint's size.
func (k *trustedKeys) keys(checkpoint []byte) note.Verifiers {
	c, err := audit.ParseCheckpoint(checkpoint)
	if err != nil {
		return note.VerifierList()
	}
	return k.policy.Verifiers(k.origin, c.Size)
}

// verifyCheckpoint parses a checkpoint and checks that one of the keys signed it.
func (k *trustedKeys) verifyCheckpoint(checkpoint []byte) (*audit.Checkpoint, error) {
	c, err := audit.VerifyCheckpoint(checkpoint, k.origin, k.keys(checkpoint))
	if errors.Is(err, audit.ErrSignature) {
		err = fmt.Errorf("%w; if the log's key was replaced, use --trust with a policy that also has the earlier key", err)
	}
	return c, err
}

// formatSigners formats the signers of a verified checkpoint.
func formatSigners(c *audit.Checkpoint) string {
	var all []string
	for _, s := range c.Signatures {
		all = append(all, fmt.Sprintf("%s+%08x", cli.OneLine(s.Name), s.Hash))
	}
	return strings.Join(all, ", ")
}

// unpinnedWarning returns a warning if the key came from the node itself, and "" otherwise.
func (k *trustedKeys) unpinnedWarning() string {
	if k.pinned {
		return ""
	}
	return "The key came from this node itself. This does not prove that the node keeps no other history\nunder another key. Get the key over " +
		"another channel and pass it with --trust FILE.\n"
}

// fetchCheckpoint fetches the log's checkpoint and verifies it.
func (k *trustedKeys) fetchCheckpoint(ctx context.Context, n *client.Client, log api.Log) (*audit.Checkpoint, []byte, error) {
	text, err := n.Checkpoint(ctx, log)
	if err != nil {
		return nil, nil, err
	}
	head, err := k.verifyCheckpoint(text)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: the log's checkpoint: %w", errNotProved, err)
	}
	return head, text, nil
}

// inclusionResult is an event with its verified inclusion proof.
type inclusionResult struct {
	Proved bool   `json:"proved"`
	Pinned bool   `json:"key_pinned"`
	Origin string `json:"origin"`
	Seq    int64  `json:"seq"`
	Size   int64  `json:"size"`
	Root   string `json:"root"`
	Key    string `json:"key"`
	Leaf   string `json:"leaf"`
	Proof  string `json:"proof"`

	leaf *audit.Leaf
	key  *trustedKeys
}

// proveInclusion fetches an event with its inclusion proof and verifies it locally.
func proveInclusion(ctx context.Context, n *client.Client, log api.Log, seq int64, file string) (*inclusionResult, error) {
	k, err := loadTrustedKeys(ctx, n, log, file)
	if err != nil {
		return nil, err
	}
	shown, err := n.AuditProof(ctx, log, seq)
	if err != nil {
		return nil, err
	}
	p, err := audit.ParseProof([]byte(shown.Proof))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNotProved, err)
	}
	head, err := p.Verify([]byte(shown.Leaf), k.origin, k.keys(p.Checkpoint))
	if err != nil {
		return nil, fmt.Errorf("%w: event %d: %w", errNotProved, seq, err)
	}
	leaf, err := audit.DecodeLeaf([]byte(shown.Leaf))
	if err != nil {
		return nil, fmt.Errorf("%w: event %d: %w", errNotProved, seq, err)
	}
	if p.Index != seq || leaf.Seq != seq || leaf.Log != k.origin {
		return nil, fmt.Errorf("%w: the node returned event %d of %s at position %d instead of event %d of %s", errNotProved,
			leaf.Seq, leaf.Log, p.Index, seq, k.origin)
	}
	return &inclusionResult{Proved: true, Pinned: k.pinned, Origin: head.Origin, Seq: seq, Size: head.Size, Root: head.Root.String(), Key: formatSigners(head),
		Leaf: shown.Leaf, Proof: shown.Proof, leaf: leaf, key: k}, nil
}

func (p *inclusionResult) describe() string {
	var w cli.Text
	w.Printf("Proved: event %d is in the log, byte for byte\n", p.Seq)
	w.Field("log", p.Origin)
	w.Field("size", cli.Plural(int(p.Size), "event"))
	w.Field("root", p.Root)
	w.Field("signed by", p.Key)
	l := p.leaf
	w.WriteString("\nEvent:\n")
	w.Field("id", l.ID)
	w.Field("time", l.TS.String())
	w.Field("action", string(l.Action)+": "+cmp.Or(l.Action.Description(), "not known to this release"))
	w.Field("result", strings.TrimSpace(string(l.Result)+" "+l.Reason))
	w.Field("actor", strings.TrimSpace(l.Actor.Type+" "+l.Actor.ID))
	if l.Object.Type != "" {
		w.Field("object", strings.TrimSpace(l.Object.Type+" "+l.Object.ID))
	}
	w.NonEmpty("subject", l.SubjectRef)
	if doubt := p.key.unpinnedWarning(); doubt != "" {
		w.WriteString("\n" + doubt)
	}
	return w.String()
}

// consistencyResult reports that the log extends an earlier checkpoint.
type consistencyResult struct {
	Consistent bool   `json:"consistent"`
	Pinned     bool   `json:"key_pinned"`
	Origin     string `json:"origin"`
	From       int64  `json:"from"`
	To         int64  `json:"to"`
	Root       string `json:"root"`
	Key        string `json:"key"`

	key *trustedKeys
}

// verifyConsistency checks that the current log extends the checkpoint in file.
func verifyConsistency(ctx context.Context, n *client.Client, log api.Log, file, policy string) (*consistencyResult, error) {
	b, err := readText(file, audit.MaxCheckpoint)
	if err != nil {
		return nil, err
	}
	seen, err := audit.ParseCheckpoint(b)
	if err != nil {
		return nil, cli.Refusef(file, "%w; use a file written by 'gatehouse audit checkpoint --out'", err)
	}
	k, err := loadTrustedKeys(ctx, n, log, policy)
	if err != nil {
		return nil, err
	}
	if next, err := audit.NextEpoch(seen.Origin); err == nil && next == k.origin {
		return nil, closedLogError(ctx, n, log, seen, file, policy)
	}
	old, err := k.verifyCheckpoint(b)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", errNotProved, file, err)
	}
	head, _, err := k.fetchCheckpoint(ctx, n, log)
	if err != nil {
		return nil, err
	}
	if head.Size < old.Size {
		return nil, fmt.Errorf("%w: the log now has %s but had %d: it was truncated, or the node was restored from an old copy; keep %s and investigate",
			errNotProved, cli.Plural(int(head.Size), "event"), old.Size, file)
	}
	shown, err := n.Consistency(ctx, log, old.Size, head.Size)
	if err != nil {
		return nil, err
	}
	var hashes []tlog.Hash
	for _, text := range shown.Hashes {
		h, err := tlog.ParseHash(text)
		if err != nil {
			return nil, fmt.Errorf("%w: invalid hash in the consistency proof", errNotProved)
		}
		hashes = append(hashes, h)
	}
	if err := audit.VerifyConsistency(old.Size, head.Size, hashes, old.Root, head.Root); err != nil {
		return nil, fmt.Errorf("%w: the log does not extend the checkpoint in %s: %w; keep that file and investigate", errNotProved, file, err)
	}
	return &consistencyResult{Consistent: true, Pinned: k.pinned, Origin: head.Origin, From: old.Size, To: head.Size,
		Root: head.Root.String(), Key: formatSigners(head), key: k}, nil
}

// closedLogError returns an error that explains how the closed log of checkpoint seen ended.
func closedLogError(ctx context.Context, n *client.Client, log api.Log, seen *audit.Checkpoint, file, policy string) error {
	first, err := proveInclusion(ctx, n, log, 0, policy)
	if err != nil {
		return err
	}
	text, _ := first.leaf.Data["size"].(string)
	size, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return fmt.Errorf("%w: %s was closed, but %s does not state how it ended; keep %s and find out why", errNotProved, seen.Origin, first.Origin, file)
	}
	if size < seen.Size {
		return fmt.Errorf("%w: %s had %s but was closed with %d: %d are missing; keep %s and find out why", errNotProved,
			seen.Origin, cli.Plural(int(seen.Size), "event"), size, seen.Size-size, file)
	}
	_, _, epoch, _ := audit.ParseOrigin(seen.Origin)
	return fmt.Errorf("%w: %s was closed with %s, and the log continues in a new epoch; to check the closed log against %[6]s, use 'gatehouse "+
		"audit export --epoch %[4]d --from %[5]d' and 'audit verify'", errNotProved, seen.Origin, cli.Plural(int(size), "event"), epoch, seen.Size, file)
}

func (e *consistencyResult) describe() string {
	var w cli.Text
	w.Printf("Consistent: the log of %s extends the earlier one of %d\n", cli.Plural(int(e.To), "event"), e.From)
	w.Field("log", e.Origin)
	w.Field("root", e.Root)
	w.Field("signed by", e.Key)
	if doubt := e.key.unpinnedWarning(); doubt != "" {
		w.WriteString("\n" + doubt)
	}
	return w.String()
}

// readText reads a key or checkpoint that may have been saved on Windows or pasted from a mail.
func readText(name string, limit int64) ([]byte, error) {
	b, err := cli.ReadSmall(name, limit)
	return trust.PlainText(b), err
}
